// The ports that Traefik would take from programs that already run on the hosts.
import { formatNameList } from '@drover/protocol'
import { WEB_PORTS } from '@drover/protocol/systems'
import type { Target } from './choose-cluster.ts'
import type { UpOptions } from './options.ts'
import type { NetworkedHost } from './protection-types.ts'

const takesWebPorts = (disabled: readonly string[]): boolean =>
  !disabled.includes('traefik') && !disabled.includes('servicelb')

/** Returns a warning that names the hosts on which a program listens on port 80 or 443, or null. */
export const webPortWarning = (
  joining: readonly NetworkedHost[],
  { file, stated }: Target,
  options: Pick<UpOptions, 'traefik'>,
): string | null => {
  const isTaken = stated === null ? options.traefik !== false : takesWebPorts(stated.disabled)
  const used = joining.flatMap(([{ label, facts }]) => {
    const ports = WEB_PORTS.filter((port) => facts.usedPorts.includes(port)).map((port) => port.slice(4))
    return ports.length === 0 ? [] : `${formatNameList(ports)} on ${label}`
  })
  if (!isTaken || used.length === 0) return null
  const keep = stated === null ? 'add --no-traefik' : `set disable: [traefik] under options in ${file}`
  return `WARNING: these TCP ports are in use: ${used.join('; ')}. Traefik, the ingress of k3s, will get their requests, so what runs there now stops answering. To keep it, ${keep}.`
}
