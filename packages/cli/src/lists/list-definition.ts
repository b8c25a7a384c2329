import { allLabelsOf, type FleetQuery } from '@drover/protocol'
import type { LabelSelector } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { suggestNames } from '../queries/unknown-name.ts'
import { jsonText } from '../render/text/json.ts'
import { type OutputFormat, renderList, type ResourceListing, yamlText } from '../render/text/list-output.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { fetchMatchingClusters } from '../queries/fleet-lists.ts'

/** What the user asked `drover get` for. */
export type ListQuery = {
  readonly output: OutputFormat
  readonly cluster?: string | undefined
  /** The names of items. In a list that spans several clusters, a name may also select a cluster. */
  readonly names?: readonly string[]
  readonly selector?: LabelSelector | undefined
  readonly health?: FleetQuery['health']
  readonly from?: string | undefined
  /** The command as typed, for the example in an error. */
  readonly command?: string
  readonly since?: string | undefined
  /** The only name is more likely a cluster's than an item's, which the error for an unknown one says. */
  readonly mayNameCluster?: boolean
}

/** One list of `drover get`. */
export type ListDefinition = {
  /** Whether it can, or must, be limited to one cluster. The latter defaults to the only cluster. */
  readonly cluster?: 'optional' | 'required'
  /** Set if items can be asked for by name. Otherwise the only argument is the cluster. */
  readonly takesNames?: true
  readonly flags?: readonly ('selector' | 'health' | 'since' | 'from' | 'probe')[]
  readonly render: (io: Io, query: ListQuery) => Promise<string>
}

type Item = { readonly cluster?: string | null; readonly labels?: Readonly<Record<string, string>> } & object

type ItemSource<T> = {
  readonly noun: string
  readonly fetch: (io: Io, query: ListQuery) => Promise<readonly T[]>
  readonly listing: (now: number) => ResourceListing<T>
  /** Set if a name identifies one item. JSON and YAML then print it without a list around it, like kubectl. */
  readonly hasUniqueNames?: true
  /** Defaults to the name that `-o name` prints. */
  readonly nameOf?: (item: T) => string
} & Omit<ListDefinition, 'render'>

type UnknownName = { readonly noun: string; readonly word: string; readonly known: readonly string[] }

const unknownError = ({ noun, word, known }: UnknownName): CliError =>
  new CliError(1, `there is no ${noun} called ${word}`, {
    remedy: suggestNames(noun, word, [...new Set(known)]),
  })

/** Throws unless a word that matched no item is a cluster's name. */
const requireCluster = async (io: Io, item: UnknownName | string): Promise<void> => {
  const word = typeof item === 'string' ? item : item.word
  if ((await fetchMatchingClusters(io, { name: word })).some(({ name }) => name === word)) return
  if (typeof item !== 'string') throw unknownError(item)
  const known = (await io.client().call('cluster.list')).map(({ name }) => name)
  throw unknownError({ noun: 'cluster', word, known })
}

/** Fetches a list's items, and keeps those that the query's names, clusters and labels select. */
const selectItems = async <T extends Item>(
  io: Io,
  source: ItemSource<T> & { readonly nameOf: (item: T) => string },
  query: ListQuery,
): Promise<readonly T[]> => {
  const { cluster, selector, names: words = [] } = query
  const all = (await source.fetch(io, query)).filter(
    (one) => cluster === undefined || one.cluster === cluster,
  )
  if (all.length === 0 && cluster !== undefined) await requireCluster(io, cluster)
  const known = all.map(source.nameOf)
  const names = [...new Set(words)].filter((word) => known.includes(word))
  const clusters = words.filter((word) => !known.includes(word))
  for (const word of clusters) {
    const unknown = { noun: source.noun, word, known }
    if (source.cluster === undefined) throw unknownError(unknown)
    if (!all.some((one) => one.cluster === word))
      await requireCluster(io, query.mayNameCluster === true ? word : unknown)
  }
  return (
    names.length === 0 ? all : names.flatMap((name) => all.filter((one) => source.nameOf(one) === name))
  )
    .filter((one) => clusters.length === 0 || clusters.includes(one.cluster ?? ''))
    .filter((one) => selector?.matches(allLabelsOf(one)) ?? true)
}

const SINGLE_FORMATS: Readonly<Partial<Record<OutputFormat, (item: unknown) => string>>> = {
  json: jsonText,
  yaml: yamlText,
}

/** Defines a list of items that can be filtered by name, cluster and label. */
export const itemList = <T extends Item>(source: ItemSource<T>): ListDefinition => ({
  ...source,
  render: async (io, query) => {
    const { output, selector, health, names = [] } = query
    const listing = source.listing(io.now())
    const items = await selectItems(io, { nameOf: listing.name, ...source }, query)
    const named = items.find((one) => names.length === 1 && listing.name(one) === names[0])
    const single = source.hasUniqueNames === true && named !== undefined ? SINGLE_FORMATS[output] : undefined
    if (single !== undefined) return single(named)
    const filter = selector?.text ?? (health && `--health ${health}`)
    const none = filter === undefined ? listing.none : sanitizeLine(`Nothing matches ${filter}.`)
    return renderList(items, { ...listing, none }, output)
  },
})
