const IPV4 = String.raw`(\d{1,3}(?:\.\d{1,3}){3})`

/** The address range syntax of dnsmasq, ISC dhcpd and Kea. */
const RANGE_PATTERNS = [
  String.raw`^\s*dhcp-range\s*=(?:[^,\n]*,)*?\s*${IPV4}\s*,\s*${IPV4}`,
  String.raw`\brange\s+(?:dynamic-bootp\s+)?${IPV4}\s+${IPV4}`,
  String.raw`"pool"\s*:\s*"\s*${IPV4}\s*-\s*${IPV4}`,
].map((pattern) => new RegExp(pattern, 'gm'))

/** Parses the IPv4 ranges in a DHCP server's config, each as `first-last`. */
export const parseDhcpRanges = (settings: string): readonly string[] => {
  const text = settings.replaceAll(/(?:#|\/\/).*/g, '')
  return RANGE_PATTERNS.flatMap((pattern) =>
    [...text.matchAll(pattern)].map((found) => found.slice(1).join('-')),
  )
}
