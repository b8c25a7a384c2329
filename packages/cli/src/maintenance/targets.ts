import { compareNames, type HostResponse, NameSchema } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { findNoun } from '../input/nouns.ts'
import type { Io } from '../io.ts'
import { suggestNames } from '../queries/unknown-name.ts'

/** The chosen hosts of one cluster. `isNamedItself` means that the user named the cluster itself. */
export type ClusterTarget = {
  readonly name: string
  readonly hosts: readonly HostResponse[]
  readonly isNamedItself: boolean
  readonly servers: number
}

export type Targets = { readonly clusters: readonly ClusterTarget[]; readonly free: readonly HostResponse[] }

type Kind = 'host' | 'cluster'
type KnownNames = Readonly<Record<Kind, ReadonlySet<string>>>

/**
 * Splits off a leading `host` or `cluster`, which gives the kind of the other names. The word is treated as a
 * name if a host or cluster has that name.
 */
const splitNoun = (
  words: readonly string[],
  known: KnownNames,
): readonly [Kind | undefined, readonly string[]] => {
  const [first = '', ...rest] = words
  const isName = known.host.has(first) || known.cluster.has(first)
  const noun = rest.length === 0 || isName ? undefined : findNoun(first, ['host', 'cluster'])
  return noun === undefined ? [undefined, words] : [noun as Kind, rest]
}

const kindOf = (
  name: string,
  known: KnownNames,
  { noun, verb }: { noun: Kind | undefined; verb: string },
): Kind => {
  const allowed: readonly Kind[] = noun === undefined ? ['host', 'cluster'] : [noun]
  const [kind, other] = allowed.filter((one) => known[one].has(name))
  if (other !== undefined)
    throw new CliError(2, `${name} is the name of both a host and a cluster`, {
      remedy: `Say which you mean: drover ${verb} host ${name}, or drover ${verb} cluster ${name}`,
    })
  if (kind !== undefined) return kind
  const shown = NameSchema.safeParse(name).success ? name : JSON.stringify(name)
  throw new CliError(1, `there is no ${allowed.join(' or ')} called ${shown}`, {
    remedy: allowed.map((one) => suggestNames(one, name, [...known[one]])).join(' '),
  })
}

const groupByCluster = (all: readonly HostResponse[], chosen: KnownNames): Targets => {
  const sorted = all.toSorted((a, b) => compareNames(a.name, b.name))
  const byCluster = Map.groupBy(sorted, ({ cluster }) => cluster)
  const isNamed = ({ name }: HostResponse): boolean => chosen.host.has(name)
  const clusters = [...byCluster].flatMap(([name, members]) => {
    const isNamedItself = name !== null && chosen.cluster.has(name)
    const hosts = isNamedItself ? members : members.filter(isNamed)
    const servers = members.filter(({ role }) => role === 'server').length
    return name === null || hosts.length === 0 ? [] : [{ name, hosts, isNamedItself, servers }]
  })
  return {
    clusters: clusters.toSorted((a, b) => compareNames(a.name, b.name)),
    free: byCluster.get(null)?.filter(isNamed) ?? [],
  }
}

/** Looks up the hosts and clusters that the user named, or with `all`, every one. */
export const resolveTargets = async (
  io: Io,
  verb: string,
  words: readonly string[] | 'all',
): Promise<Targets> => {
  const all = await io.client().call('host.list')
  const cluster = new Set(all.flatMap((host) => host.cluster ?? []))
  if (words === 'all')
    return groupByCluster(all, {
      cluster,
      host: new Set(all.filter(({ state }) => state === 'active').map(({ name }) => name)),
    })
  const known = { cluster, host: new Set(all.map(({ name }) => name)) }
  const [noun, names] = splitNoun(words, known)
  const chosen = Object.groupBy(names, (name) => kindOf(name, known, { noun, verb }))
  return groupByCluster(all, { host: new Set(chosen.host), cluster: new Set(chosen.cluster) })
}

/** The `hosts` field of a request: absent for an entire cluster. */
export const hostsField = ({ hosts, isNamedItself }: ClusterTarget): { readonly hosts?: string[] } =>
  isNamedItself ? {} : { hosts: hosts.map(({ name }) => name) }
