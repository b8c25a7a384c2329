import type { ClusterSpec } from '../resources/cluster-spec.ts'

const replaceInRoles = (spec: ClusterSpec, name: string, replacement: string | undefined): ClusterSpec => {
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

/** The replacement gets the files of the old host. An entry that is left without hosts is dropped. */
const replaceInFiles = (spec: ClusterSpec, name: string, replacement: string | undefined): ClusterSpec => {
  if (spec.files === undefined) return spec
  const files = spec.files.flatMap((file) => {
    if (!Array.isArray(file.hosts)) return [file]
    const hosts = [...new Set(file.hosts.flatMap((one) => (one === name ? (replacement ?? []) : one)))]
    return hosts.length === 0 ? [] : [{ ...file, hosts }]
  })
  return { ...spec, files }
}

/** Returns the spec with one named host replaced by another. An agent may be removed without a replacement. */
export const replaceHostInSpec = (
  spec: ClusterSpec,
  name: string,
  replacement: string | undefined,
): ClusterSpec => replaceInFiles(replaceInRoles(spec, name, replacement), name, replacement)
