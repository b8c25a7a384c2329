const matches = (pattern: string, text: string): boolean => {
  try {
    return new RegExp(pattern === '*' ? '' : pattern).test(text)
  } catch {
    return false
  }
}

/** What multipathd sees of a Longhorn volume, which is an iSCSI disk. */
const LONGHORN_DISK: Readonly<Record<string, readonly string[]>> = {
  devnode: ['sdb', 'sdz'],
  vendor: ['IET'],
  wwid: ['360000000000000000e00000000010001'],
}

/** True if the `blacklist` section of a multipath.conf keeps multipathd away from Longhorn's volumes. */
export const blacklistsLonghorn = (config: string): boolean =>
  [
    ...config.replaceAll(/^\s*[#!].*/gm, '').matchAll(/\bblacklist\s*\{((?:[^{}"]|"[^"]*"|\{[^{}]*\})*)\}/g),
  ].some(([, section = '']) =>
    [...section.matchAll(/\b(devnode|vendor|wwid)\s+(?:"([^"]*)"|(\S+))/g)].some(
      ([, key = '', quoted, bare]) =>
        LONGHORN_DISK[key]?.every((value) => matches(quoted ?? bare ?? '', value)),
    ),
  )
