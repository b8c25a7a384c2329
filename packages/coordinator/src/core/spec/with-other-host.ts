import type { ClusterSpec } from '@drover/protocol'

/**
 * Returns the spec with one named host replaced by another. An agent may be removed without a replacement.
 */
export const withOtherHost = (spec: ClusterSpec, name: string, other: string | undefined): ClusterSpec => {
  const put = (names: readonly string[]): string[] =>
    names.map((one) => (one === name && other !== undefined ? other : one))
  const { agents, ...rest } = spec
  const { names } = rest.servers
  const servers = names === undefined ? rest.servers : { ...rest.servers, names: put(names) }
  if (agents?.names === undefined) return { ...spec, servers }
  const { names: named, ...others } = agents
  const left = put(named).filter((one) => one !== name)
  if (left.length > 0) return { ...rest, servers, agents: { ...others, names: left } }
  return others.select === undefined ? { ...rest, servers } : { ...rest, servers, agents: others }
}
