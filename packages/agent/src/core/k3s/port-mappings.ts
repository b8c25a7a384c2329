import * as z from 'zod'
import { jsonAs } from '../parse/json-as.ts'

/** What the container runtime notes of a pod's network, for its removal. */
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

/** A pod to which ports of its host lead, with all that CNI's portmap takes to lead them there once more. */
export type PortMapping = {
  readonly id: string
  readonly netns: string
  readonly family: 4 | 6
  readonly env: Readonly<Record<string, string>>
  readonly stdin: string
}

/**
 * From a file of /var/lib/cni/results; null where its pod has no host ports, or another plugin leads them
 * there.
 */
export const portMappingOf = (text: string, decodeBase64: (text: string) => string): PortMapping | null => {
  const cached = jsonAs(CacheSchema, text)
  const network = cached === null ? null : jsonAs(NetworkSchema, decodeBase64(cached.config))
  const plugin = network?.plugins.find(({ type }) => type === 'portmap')
  if (cached === null || network === null || plugin === undefined) return null
  const { containerId: id, ifName, netns, result } = cached
  const { portMappings } = cached.capabilityArgs
  const isSix = result.ips.every(({ address }) => address.includes(':'))
  if (!portMappings.some(({ HostIP: ip = '' }) => ip === '' || ip.includes(':') === isSix)) return null
  const { name, cniVersion } = network
  return {
    id,
    netns,
    family: isSix ? 6 : 4,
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
