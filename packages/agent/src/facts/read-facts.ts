import { OWN_FACTS, type OwnFactName, type ToldFacts } from '@drover/protocol'
import type { HostReader } from '../host/host.ts'
import { FACT_READERS, type FactReaders } from './readers/index.ts'
import type { ClusterReading, ReadCluster } from './read-cluster.ts'

/** The result of one poll of this host. `cluster` is set only on a server whose API responds. */
export type HostReading = { readonly facts: ToldFacts; readonly cluster: ClusterReading | null }

/**
 * Dependencies for reading host facts. `readers` overrides the default readers, for example with the resident
 * agent's stateful ones.
 */
export type FactsTools = {
  readonly host: HostReader
  readonly cluster: ReadCluster
  readonly readers?: Partial<FactReaders>
  readonly monotonic?: () => number
}

/** Reads this host's facts. `refresh` bypasses the cache. */
export type ReadFacts = (isAnew: boolean) => Promise<HostReading>

/**
 * How long a fact is cached, because most reads spawn a process. The etcd member and the CA are never cached,
 * because joins depend on them.
 */
const LASTS_MS = 1_000
const LASTS: Partial<Record<OwnFactName, number>> = {
  etcd: 0,
  trust: 0,
  firewall: 5_000,
  peers: 5_000,
  manifests: 2_000,
  vip: 2_000,
  installable: 60_000,
}

type Kept = { readonly at: number; readonly value: unknown }

/**
 * Creates a caching reader of this host's facts, from its files, systemd and (on a server) the Kubernetes
 * API. It can be called several times a second.
 */
export const createReadFacts = ({
  host,
  cluster,
  readers,
  monotonic = () => performance.now(),
}: FactsTools): ReadFacts => {
  const each: FactReaders = { ...FACT_READERS, ...readers }
  const known = new Map<string, Kept>()
  const young = async (name: string, lastsMs: number, read: () => Promise<unknown>): Promise<unknown> => {
    const at = monotonic()
    const before = known.get(name)
    if (before !== undefined && at - before.at < lastsMs) return before.value
    const value = await read()
    known.set(name, { at, value })
    return value
  }
  return async (isAnew) => {
    if (isAnew) known.clear()
    const read = await Promise.all(
      OWN_FACTS.map(async (name): Promise<[string, unknown]> => [
        name,
        await young(name, LASTS[name] ?? LASTS_MS, () => each[name](host)),
      ]),
    )
    const facts = Object.fromEntries(read) as ToldFacts
    return {
      facts,
      cluster: mayAnswer(facts)
        ? ((await young('cluster', LASTS_MS, () => cluster(isAnew))) as ClusterReading | null)
        : null,
    }
  }
}

/** Reads all of this host's facts once, without caching. */
export const readFacts = (tools: FactsTools): Promise<HostReading> => createReadFacts(tools)(true)

const mayAnswer = ({ k3s }: ToldFacts): boolean =>
  k3s?.role === 'server' && (k3s.state === 'active' || k3s.state === 'starting')
