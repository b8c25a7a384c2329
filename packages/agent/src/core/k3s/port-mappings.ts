import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

/** The CNI result that the container runtime caches so that it can tear down a pod's network. */
const CacheSchema = z.lazy(() =>
  z.object({
    containerId: z.string(),
    ifName: z.string(),
    netns: z.string().startsWith('/'),
    config: z.string(),
    capabilityArgs: z.object({ portMappings: z.array(z.looseObject({ HostIP: z.string().optional() })) }),
    result: z.looseObject({ ips: z.array(z.looseObject({ address: z.string() })) }),
  }),
)

const NetworkSchema = z.lazy(() =>
  z.object({
    name: z.string(),
    cniVersion: z.string(),
    plugins: z.array(z.looseObject({ type: z.string() })),
  }),
)

/** A pod with host ports, and the input that the CNI portmap plugin needs to recreate their rules. */
export type PortMapping = {
  readonly id: string
  readonly netns: string
  readonly family: 4 | 6
  readonly env: Readonly<Record<string, string>>
  readonly stdin: string
}

/**
 * Parses a file in /var/lib/cni/results. Returns null if the pod has no host ports or a plugin other than
 * portmap handles them.
 */
export const parsePortMapping = (
  text: string,
  decodeBase64: (text: string) => string,
): PortMapping | null => {
  const cached = parseJsonAs(CacheSchema, text)
  const network = cached === null ? null : parseJsonAs(NetworkSchema, decodeBase64(cached.config))
  const plugin = network?.plugins.find(({ type }) => type === 'portmap')
  if (cached === null || network === null || plugin === undefined) return null
  const { containerId: id, ifName, netns, result } = cached
  const { portMappings } = cached.capabilityArgs
  const isIpv6 = result.ips.every(({ address }) => address.includes(':'))
  if (!portMappings.some(({ HostIP: ip = '' }) => ip === '' || ip.includes(':') === isIpv6)) return null
  const { name, cniVersion } = network
  return {
    id,
    netns,
    family: isIpv6 ? 6 : 4,
    env: { CNI_COMMAND: 'ADD', CNI_CONTAINERID: id, CNI_NETNS: netns, CNI_IFNAME: ifName },
    stdin: JSON.stringify({
      ...plugin,
      name,
      cniVersion,
      prevResult: result,
      runtimeConfig: { portMappings },
    }),
  }
}
