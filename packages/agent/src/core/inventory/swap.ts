/** Returns the active swap in MB from /proc/swaps, excluding zram. */
export const parseSwapMb = (text: string): number =>
  text
    .split('\n')
    .slice(1)
    .reduce((sum, line) => {
      const [device = '', , kib = '0'] = line.split(/\s+/)
      return device === '' || device.startsWith('/dev/zram') ? sum : sum + Math.floor(Number(kib) / 1024)
    }, 0)
