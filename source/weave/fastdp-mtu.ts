/** The MTU of containers under fast datapath, unless WEAVE_MTU is set. */
export const DEFAULT_FASTDP_MTU = 1376;

/** Returns how many bytes fast datapath adds to each packet of a container. */
export const fastdpOverhead = (isEncrypted: boolean): number => (isEncrypted ? 84 : 50);

/** Returns the largest MTU of fast datapath on a path that carries `pathMtu` bytes. ESP pads to a multiple of 4. */
export function largestFastdpMtu(pathMtu: number, isEncrypted: boolean): number {
  const room = pathMtu - fastdpOverhead(isEncrypted);
  return isEncrypted ? room - (room % 4) : room;
}

/** Returns the value of WEAVE_MTU for such a path. Weave's manual asks for a multiple of 4. */
export const fittingMtu = (pathMtu: number, isEncrypted: boolean): number =>
  Math.floor(largestFastdpMtu(pathMtu, isEncrypted) / 4) * 4;
