/** Where tailscaled listens unless its defaults say otherwise. */
const TAILSCALE = 41_641

/** The UDP port of each tunnel, from `wg show all listen-port` and /etc/default/tailscaled; 0 is any, so none. */
export const parseVpnPorts = (wireguard: string, tailscaled: string): ReadonlyMap<string, number> => {
  const ports = [...wireguard.matchAll(/^(\S+)\t(\d+)$/gm)].map(
    ([, name = '', port]) => [name, Number(port)] as const,
  )
  const tailscale = Number(/^PORT=["']?(\d+)/m.exec(tailscaled)?.[1] ?? TAILSCALE)
  return new Map(
    [...ports, ['tailscale0', tailscale] as const].filter(([, port]) => port > 0 && port <= 65_535),
  )
}
