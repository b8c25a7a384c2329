import * as z from 'zod'
import { parseJsonAs } from '../../json.ts'
import {
  toNodeArgsAnnotation,
  parseNodeArgsAnnotation,
  type K3sSettings,
  normalizeK3sFlags,
  withEnvironmentFlags,
} from './flags.ts'

const AnnotationsSchema = z.lazy(() =>
  z.object({
    'k3s.io/node-args': z.string(),
    'k3s.io/node-env': z.string().default('{}'),
    'k3s.io/internal-ip': z.string().default(''),
  }),
)
const NodeSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ name: z.string(), annotations: AnnotationsSchema }),
    spec: z.object({ podCIDRs: z.array(z.string()).default([]) }).prefault({}),
    status: z.object({
      addresses: z.array(z.object({ type: z.string(), address: z.string() })),
      nodeInfo: z.object({ kubeletVersion: z.string() }),
    }),
  }),
)

/** The k3s settings that can be read from a Node object. */
export type NodeSettings = {
  readonly node: string
  readonly ip: string
  /** The Node's internal address in the other IP family. */
  readonly secondIp?: string
  /** Whether pods get both IPv4 and IPv6 addresses. Omitted if the Node has no pod CIDR. */
  readonly dualStack?: boolean
  readonly version: string
  readonly flags: K3sSettings
}

const addressesOf = ({
  metadata,
  spec,
  status,
}: z.infer<typeof NodeSchema>): Pick<NodeSettings, 'ip' | 'secondIp' | 'dualStack'> => {
  const [ip = '', ...others] = [
    ...status.addresses.flatMap(({ type, address }) => (type === 'InternalIP' ? [address] : [])),
    ...metadata.annotations['k3s.io/internal-ip'].split(',').filter((address) => address !== ''),
  ]
  const secondIp = others.find((other) => other.includes(':') !== ip.includes(':'))
  const { length: ranges } = spec.podCIDRs
  return {
    ip,
    ...(secondIp === undefined ? {} : { secondIp }),
    ...(ranges === 0 ? {} : { dualStack: ranges > 1 }),
  }
}

/**
 * Strips the trailing arguments that k3s ignores from the node-args annotation. The caller must supply them:
 * `--debug true --x` and `--debug=true --x` look the same in the annotation, but k3s ignores `--x` only in
 * the first.
 */
const withoutIgnoredArgs = (args: readonly string[], ignored: readonly string[]): readonly string[] => {
  const tail = toNodeArgsAnnotation(ignored)
  const at = args.length - tail.length
  const isThere = tail.every((word, index) => [word, '********'].includes(args[at + index] ?? ''))
  return isThere ? args.slice(0, at) : args
}

/**
 * Parses the settings that k3s records on its Node at each start, merged from the command line, config files
 * and environment. `ignored` lists the trailing arguments that k3s doesn't parse. Returns null for a non-k3s
 * Node.
 */
export const parseNodeSettings = (text: string, ignored: readonly string[] = []): NodeSettings | null => {
  const node = parseJsonAs(NodeSchema, text)
  if (node === null) return null
  const { name, annotations } = node.metadata
  const args = parseJsonAs(z.array(z.string()), annotations['k3s.io/node-args'])
  if (args === null) return null
  const env = parseJsonAs(z.record(z.string(), z.string()), annotations['k3s.io/node-env']) ?? {}
  const given = parseNodeArgsAnnotation(withoutIgnoredArgs(args, ignored))
  const role = args.find((word) => word === 'server' || word === 'agent') ?? 'server'
  return {
    node: name,
    ...addressesOf(node),
    version: node.status.nodeInfo.kubeletVersion,
    flags: normalizeK3sFlags(withEnvironmentFlags(given, env, role)),
  }
}
