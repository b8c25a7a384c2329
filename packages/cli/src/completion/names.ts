import { listContexts } from '../client/contexts.ts'
import { findNoun } from '../input/nouns.ts'
import type { Io } from '../io.ts'
import { LISTS } from '../lists/index.ts'
import type { ListDefinition } from '../lists/list-definition.ts'
import type { ResourceNameLookup } from './complete.ts'

/**
 * Fetches the names of each kind. The names are safe to pass to a shell, because the response schemas and the
 * rule for context names exclude shell metacharacters.
 */
const NAME_FETCHERS = {
  hosts: async (io: Io) => (await io.client().call('host.list')).map(({ name }) => name),
  clusters: async (io: Io) => (await io.client().call('cluster.list')).map(({ name }) => name),
  'hosts and clusters': async (io: Io): Promise<string[]> => [
    ...(await NAME_FETCHERS.clusters(io)),
    ...(await NAME_FETCHERS.hosts(io)),
  ],
  runs: async (io: Io) => (await io.client().call('run.list')).map(({ id }) => id),
  rollouts: async (io: Io) => (await io.client().call('rollout.list')).map(({ id }) => id),
  plans: async (io: Io) => (await io.client().call('forecast.list')).map(({ id }) => id),
  contexts: () => Promise.resolve(listContexts().map(({ name }) => name)),
} as const
type Kind = keyof typeof NAME_FETCHERS

/** The kind of name that an argument or option takes, by what its help calls it. */
const KINDS_BY_PLACEHOLDER: Readonly<Record<string, Kind>> = {
  cluster: 'clusters',
  host: 'hosts',
  'host-or-cluster': 'hosts and clusters',
  run: 'runs',
  rollout: 'rollouts',
  plan: 'plans',
  context: 'contexts',
}

/**
 * Returns the kind of name to complete after a word: host names after `describe host`, for example. Other
 * lists of `get` are followed by a cluster name.
 */
const kindAfter = (command: string, word: string): Kind | undefined => {
  const noun = findNoun(word, Object.keys(NAME_FETCHERS)) as Kind | undefined
  if (noun !== undefined) return noun
  const lists: Readonly<Record<string, ListDefinition>> = LISTS
  const list = command === 'get' ? lists[findNoun(word, Object.keys(lists)) ?? ''] : undefined
  return list?.cluster !== undefined || word === 'network' ? 'clusters' : undefined
}

/** Fetches names for completion, or none if the coordinator is unreachable. */
export const createNameLookup =
  (io: Io): ResourceNameLookup =>
  async (command, placeholder, [first]) => {
    const kind =
      KINDS_BY_PLACEHOLDER[placeholder] ?? (first === undefined ? undefined : kindAfter(command, first))
    if (kind === undefined) return []
    return NAME_FETCHERS[kind](io).catch(() => [])
  }
