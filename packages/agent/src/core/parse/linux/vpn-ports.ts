/** The port that tailscaled uses unless /etc/default/tailscaled overrides it. */
const DEFAULT_TAILSCALE_PORT = 41_641

/**
 * Parses each tunnel's UDP port from `wg show all listen-port` and /etc/default/tailscaled. Port 0 means a
 * random port and is omitted.
 */
export const parseVpnPorts = (wireguard: string, tailscaled: string): ReadonlyMap<string, number> => {
  const ports = [...wireguard.matchAll(/^(\S+)\t(\d+)$/gm)].map(
    ([, name = '', port]) => [name, Number(port)] as const,
  )
  const tailscale = Number(/^PORT=["']?(\d+)/m.exec(tailscaled)?.[1] ?? DEFAULT_TAILSCALE_PORT)
  return new Map(
    [...ports, ['tailscale0', tailscale] as const].filter(([, port]) => port > 0 && port <= 65_535),
  )
}
