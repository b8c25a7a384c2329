import type { ClusterSpec } from '../resources/cluster-spec.ts'

/** Returns the spec with one named host replaced by another. An agent may be removed without a replacement. */
export const replaceHostInSpec = (
  spec: ClusterSpec,
  name: string,
  replacement: string | undefined,
): ClusterSpec => {
  const substitute = (names: readonly string[]): string[] =>
    names.map((one) => (one === name && replacement !== undefined ? replacement : one))
  const { agents, ...rest } = spec
  const { names } = rest.servers
  const servers = names === undefined ? rest.servers : { ...rest.servers, names: substitute(names) }
  if (agents?.names === undefined) return { ...spec, servers }
  const { names: named, ...others } = agents
  const left = substitute(named).filter((one) => one !== name)
  if (left.length > 0) return { ...rest, servers, agents: { ...others, names: left } }
  return others.select === undefined ? { ...rest, servers } : { ...rest, servers, agents: others }
}
