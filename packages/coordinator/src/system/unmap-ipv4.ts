/** Strips the `::ffff:` prefix with which dual-stack sockets report IPv4 addresses. */
export const unmapIpv4 = (address: string): string => address.replace(/^::ffff:(?=[\d.]+$)/i, '')
