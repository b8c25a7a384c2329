const IP = String.raw`(\d{1,3}(?:\.\d{1,3}){3})`

/** The address range syntax of dnsmasq, ISC dhcpd and Kea. */
const FORMS = [
  String.raw`^\s*dhcp-range\s*=(?:[^,\n]*,)*?\s*${IP}\s*,\s*${IP}`,
  String.raw`\brange\s+(?:dynamic-bootp\s+)?${IP}\s+${IP}`,
  String.raw`"pool"\s*:\s*"\s*${IP}\s*-\s*${IP}`,
].map((form) => new RegExp(form, 'gm'))

/** Parses the IPv4 ranges in a DHCP server's config, each as `first-last`. */
export const dhcpRangesIn = (settings: string): readonly string[] => {
  const text = settings.replaceAll(/(?:#|\/\/).*/g, '')
  return FORMS.flatMap((form) => [...text.matchAll(form)].map((found) => found.slice(1).join('-')))
}
