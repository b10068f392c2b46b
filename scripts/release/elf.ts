/** Offsets in the headers of a 64-bit ELF file. */
const file = { segments: 0x20, segmentCount: 0x38, sections: 0x28, sectionCount: 0x3c, namesIndex: 0x3e };
const section = { flags: 0x08, offset: 0x18, size: 0x20, length: 0x40 };
const segment = { address: 0x10, size: 0x28, alignment: 0x30, length: 0x38 };
const loadedFlag = 2;
const loadedType = 1;

const numberAt = (header: Buffer, offset: number): number => Number(header.readBigUInt64LE(offset));

/**
 * Returns an ELF file without symbols and debug data, which follow all that is loaded. A machine's own `strip` knows only
 * its own architecture, and its bytes depend on its version.
 */
export const strip = (elf: Buffer): Buffer => {
  const header = (index: number): Buffer =>
    Buffer.copyBytesFrom(elf, numberAt(elf, file.sections) + index * section.length, section.length);
  const headers = Array.from({ length: elf.readUInt16LE(file.sectionCount) }, (_, index) => header(index));
  const kept = headers.findLastIndex((one) => numberAt(one, section.flags) & loadedFlag) + 1;
  const end = numberAt(header(kept), section.offset);

  const namesHeader = header(elf.readUInt16LE(file.namesIndex));
  const names = Buffer.copyBytesFrom(
    elf,
    numberAt(namesHeader, section.offset),
    numberAt(namesHeader, section.size),
  );
  namesHeader.writeBigUInt64LE(BigInt(end), section.offset);
  const padding = Buffer.alloc(-(end + names.length) & 7);

  const stripped = Buffer.concat([
    elf.subarray(0, end),
    names,
    padding,
    ...headers.slice(0, kept),
    namesHeader,
  ]);
  stripped.writeBigUInt64LE(BigInt(end + names.length + padding.length), file.sections);
  stripped.writeUInt16LE(kept + 1, file.sectionCount);
  stripped.writeUInt16LE(kept, file.namesIndex);
  return stripped;
};

/**
 * Extends the last loaded segment, in place, to its alignment. `--build-sea` puts a read-only segment on the next page of
 * 4 kB. Some arm64 kernels have pages of 64 kB: there it would cover Node's last variables.
 */
export const fillLastPage = (elf: Buffer): void => {
  const last = Array.from({ length: elf.readUInt16LE(file.segmentCount) }, (_, index) =>
    elf.subarray(numberAt(elf, file.segments) + index * segment.length),
  ).findLast((header) => header.readUInt32LE() === loadedType);
  if (last === undefined) throw new Error('This file has no segment to load.');
  const size = numberAt(last, segment.size);
  const rest = -(numberAt(last, segment.address) + size) & (numberAt(last, segment.alignment) - 1);
  last.writeBigUInt64LE(BigInt(size + rest), segment.size);
};
