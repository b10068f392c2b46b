/** Offsets in the headers of a 64-bit ELF file. */
const file = { sections: 0x28, sectionCount: 0x3c, namesIndex: 0x3e };
const section = { flags: 0x08, offset: 0x18, size: 0x20, length: 0x40 };
const loadedFlag = 2;

const numberAt = (header: Buffer, offset: number): number => Number(header.readBigUInt64LE(offset));

/**
 * Cuts off symbols and debug data, which follow all that is loaded.
 * A machine's own `strip` knows only its own architecture, and its bytes depend on its version.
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
