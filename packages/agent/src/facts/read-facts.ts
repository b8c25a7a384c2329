import { isK3sRunning, OWN_FACT_NAMES, type ReportedFacts, type SelfReportedFactName } from '@drover/protocol'
import type { Watchable } from '@drover/protocol/wire'
import type { HostReader } from '../host/host.ts'
import { readSecretMask } from '../host/read/secret-mask.ts'
import { FACT_READERS, type FactReaders } from './readers/index.ts'
import type { KubeApiPoller, KubeApiStatus } from './read-cluster.ts'
import type { SecretMask } from '../core/secret-mask.ts'
import { createUnitStateCache } from '../host/unit-state-cache.ts'

/** The fields of facts that quote k3s, Helm or Kubernetes. */
const MESSAGE_FIELDS: ReadonlySet<string> = new Set(['said', 'lastFatal', 'evidence'])
/**
 * Masking can lengthen a message, so the result is cut to this length or the original length, whichever is
 * greater. Every message field allows at least this length.
 */
const SAFE_LENGTH = 400

/** Masks named secrets in the messages of a fact. */
const maskFact = (fact: unknown, mask: SecretMask): unknown => {
  if (typeof fact !== 'object' || fact === null) return fact
  if (Array.isArray(fact)) return fact.map((item) => maskFact(item, mask))
  return Object.fromEntries(
    Object.entries(fact).map(([key, value]: [string, unknown]) => [
      key,
      typeof value === 'string' && MESSAGE_FIELDS.has(key)
        ? mask(value).slice(0, Math.max(value.length, SAFE_LENGTH))
        : maskFact(value, mask),
    ]),
  )
}

/** The result of one poll of this host. `cluster` is set only on a server whose API responds. */
export type HostPollResult = { readonly facts: ReportedFacts; readonly cluster: KubeApiStatus | null }

/**
 * Dependencies for reading host facts. `readers` overrides the default readers, for example with the stateful
 * ones of the long-running agent service.
 */
export type ReadFactsOptions = {
  readonly host: HostReader
  readonly cluster: KubeApiPoller
  readonly readers?: Partial<FactReaders>
  readonly monotonic?: () => number
}

/**
 * Reads this host's facts. `refresh` bypasses the cache. If `only` is given, the facts that it doesn't list
 * are taken from the previous reading.
 */
export type ReadFacts = (refresh: boolean, only?: readonly Watchable[]) => Promise<HostPollResult>

/**
 * How long each host fact is cached while a host is read often. Most change only through a step, whose end
 * bypasses the cache. The etcd member and the cluster CA are never cached, because joining servers depend on
 * them.
 */
const DEFAULT_CACHE_MS = 10_000
const CACHE_MS_BY_FACT: Partial<Record<SelfReportedFactName | Watchable, number>> = {
  cluster: 1_000,
  etcd: 0,
  trust: 0,
  k3s: 1_000,
  latePods: 1_000,
  etcdFull: 1_000,
  firewall: 5_000,
  peers: 5_000,
  manifests: 2_000,
  vip: 2_000,
  installable: 60_000,
  packages: 60_000,
}

/**
 * Returns how old a cached fact may be. The facts in `only` are read again each time, except for facts that
 * are cached longer because reading them starts a process.
 */
const maxAgeOf = (name: SelfReportedFactName | Watchable, only: readonly string[] | undefined): number => {
  const cacheMs = CACHE_MS_BY_FACT[name] ?? DEFAULT_CACHE_MS
  if (only === undefined) return cacheMs
  if (!only.includes(name)) return Infinity
  return cacheMs > 1_000 ? cacheMs : 0
}

/** The facts with messages of k3s, Helm or Kubernetes, which may quote a named secret. */
const QUOTING_FACTS: readonly SelfReportedFactName[] = ['k3s', 'manifests', 'health']

type CacheEntry = { readonly at: number; readonly value: unknown }

/**
 * Creates a caching reader of this host's facts, from its files, systemd and (on a server) the Kubernetes
 * API. It can be called several times a second.
 */
export const createHostFactsReader = ({
  host: uncached,
  cluster,
  readers,
  monotonic = () => performance.now(),
}: ReadFactsOptions): ReadFacts => {
  const unitStates = createUnitStateCache(uncached, monotonic)
  const host = { ...uncached, units: { ...uncached.units, state: unitStates.state } }
  const allReaders: FactReaders = { ...FACT_READERS, ...readers }
  const cache = new Map<string, CacheEntry>()
  const cached = async (name: string, maxAgeMs: number, read: () => Promise<unknown>): Promise<unknown> => {
    const at = monotonic()
    const before = cache.get(name)
    if (before !== undefined && at - before.at < maxAgeMs) return before.value
    const value = await read()
    cache.set(name, { at, value })
    return value
  }
  const readFact = async (name: SelfReportedFactName): Promise<unknown> => {
    const fact = await allReaders[name](host)
    return fact !== null && QUOTING_FACTS.includes(name) ? maskFact(fact, await readSecretMask(host)) : fact
  }
  return async (refresh, only) => {
    if (refresh) for (const one of [cache, unitStates]) one.clear()
    const pending = new Map(
      OWN_FACT_NAMES.map((name) => [name, cached(name, maxAgeOf(name, only), () => readFact(name))]),
    )
    // Query the API in parallel with etcd, so that their delays don't add up.
    const readCluster = async (): Promise<KubeApiStatus | null> =>
      isApiExpected((await pending.get('k3s')) as ReportedFacts['k3s'])
        ? ((await cached('cluster', maxAgeOf('cluster', only), () =>
            cluster(refresh),
          )) as KubeApiStatus | null)
        : null
    const [read, status] = await Promise.all([
      Promise.all([...pending].map(async ([name, value]) => [name, await value] as const)),
      readCluster(),
    ])
    return { facts: Object.fromEntries(read) as ReportedFacts, cluster: status }
  }
}

/** Reads all of this host's facts once, without caching. */
export const readFacts = (tools: ReadFactsOptions): Promise<HostPollResult> =>
  createHostFactsReader(tools)(true)

const isApiExpected = (k3s: ReportedFacts['k3s']): boolean => k3s?.role === 'server' && isK3sRunning(k3s)
