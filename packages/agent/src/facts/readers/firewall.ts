import {
  DroverError,
  errorMessageOf,
  type FirewallFact,
  MAX_REPORTED_SSH_SESSIONS,
  NO_FIREWALL,
  SAVED_IPTABLES,
} from '@drover/protocol'
import type { FirewallState } from '../../core/firewall/state.ts'
import { FIREWALL_PATHS } from '../../host/firewall/paths.ts'
import type { OtherFirewallInfo } from '../../host/firewall/detect-other-firewall.ts'
import { readSshPorts, readSshSessions } from '../../host/read/network.ts'
import type { HostReader } from '../../host/host.ts'
import type { FactReader } from './reader.ts'

export type ReadFirewall = () => Promise<FirewallFact>

/** The firewall report of a host that has no Drover rules. */
const EMPTY_FACT: FirewallFact = { ...NO_FIREWALL, outside: true }

/** The observed firewall state and the backend that reported it. */
export type FirewallObservation = { readonly backend: string; readonly state: FirewallState }

/**
 * Dependencies for reading the firewall. `repairs` returns how often the agent has repaired the rules, and
 * `monotonic` is a clock in ms. `observe` replaces the default way to read the rules, and returns null if the
 * host has no firewall backend.
 */
export type ReadFirewallOptions = {
  readonly host: HostReader
  readonly repairs: () => number
  readonly monotonic: () => number
  readonly observe?: () => Promise<FirewallObservation | null>
}

const SSH_PORTS_CACHE_MS = 300_000

/**
 * Creates a reader of open SSH sessions, which returns none on error. That is safe, because the step that
 * applies new firewall rules checks the sessions itself.
 */
const createSshSessionReader = ({
  host,
  monotonic,
}: ReadFirewallOptions): (() => Promise<FirewallFact['ssh']>) => {
  let cached: { readonly at: number; readonly ports: readonly number[] } | null = null
  const read = async (): Promise<FirewallFact['ssh']> => {
    if (cached === null || monotonic() - cached.at >= SSH_PORTS_CACHE_MS)
      cached = { at: monotonic(), ports: await readSshPorts(host) }
    return [...(await readSshSessions(host, cached.ports))].slice(0, MAX_REPORTED_SSH_SESSIONS)
  }
  return () => read().catch(() => [])
}

/**
 * How long to cache the detection of other firewalls, which runs several programs. `inTheWay` applies while
 * another firewall blocks Drover's rules. It is short, because the operator may be about to disable that
 * firewall.
 */
const OTHER_FIREWALL_CACHE_MS = { stable: 300_000, inTheWay: 15_000 } as const

type OtherFirewall = Pick<FirewallFact, 'inCharge' | 'frontEnd' | 'replaced'>

/**
 * Returns how long to cache the detection of other firewalls. Returns 0 while a step is disabling ufw or
 * firewalld, because that firewall is recorded as `replaced` before it is really off.
 */
const cacheDurationMs = (
  cached: OtherFirewall,
  replaced: OtherFirewall['replaced'],
  isGuarded: boolean,
): number => {
  const hasFrontEnd = cached.frontEnd !== undefined
  if (cached.replaced !== replaced || (replaced !== undefined && hasFrontEnd)) return 0
  return cached.inCharge === null || (isGuarded && (hasFrontEnd || cached.inCharge === SAVED_IPTABLES))
    ? OTHER_FIREWALL_CACHE_MS.stable
    : OTHER_FIREWALL_CACHE_MS.inTheWay
}

/**
 * Creates a reader that detects other active firewalls and keeps its last result on error. A stale result is
 * safe, because the step that applies new firewall rules checks for itself.
 */
const createOtherFirewallReader = ({
  host,
  monotonic,
}: ReadFirewallOptions): ((isGuarded: boolean) => Promise<OtherFirewall>) => {
  let cached: { readonly at: number; readonly others: OtherFirewall } | null = null
  const read = async (isGuarded: boolean): Promise<OtherFirewall> => {
    const replaced = (await host.firewall.replaced()) ?? undefined
    if (cached !== null && monotonic() - cached.at < cacheDurationMs(cached.others, replaced, isGuarded))
      return cached.others
    cached = { at: monotonic(), others: othersOf(await host.firewall.inCharge(), replaced) }
    return cached.others
  }
  return (isGuarded) => read(isGuarded).catch(() => cached?.others ?? { inCharge: null })
}

const othersOf = (found: OtherFirewallInfo | null, replaced: OtherFirewall['replaced']): OtherFirewall => ({
  inCharge: found?.evidence ?? null,
  ...(found === null || found.frontEnd === null ? {} : { frontEnd: found.frontEnd }),
  ...(replaced === undefined ? {} : { replaced }),
})

/** Reads a host's firewall state. Returns null if it has no firewall backend. */
const observeFirewall = async (host: HostReader): Promise<FirewallObservation | null> => {
  const backend = await host.firewall.backend()
  return backend === null ? null : { backend, state: await host.firewall.state() }
}

/**
 * Returns true if any of Drover's firewall files exist. They are written before the rules first apply, and
 * stay until the rules are removed.
 */
const hasDroverFirewallFiles = async (host: HostReader): Promise<boolean> => {
  for (const path of [FIREWALL_PATHS.active, FIREWALL_PATHS.revert, FIREWALL_PATHS.unitFile])
    if (await host.files.has(path)) return true
  return false
}

const unreadableFact = async (host: HostReader, why: string): Promise<FirewallFact['unread']> => ({
  why: why.slice(0, 400),
  traces: await hasDroverFirewallFiles(host).catch(() => true),
})

const describeError = (error: unknown): string => {
  const evidence = error instanceof DroverError ? error.evidence.trim() : ''
  const message = errorMessageOf(error)
  return evidence === '' ? message : `${message}: ${evidence}`
}

/**
 * Creates a caching reader of the host's firewall state, to be called every few seconds. It returns read
 * errors in the result instead of throwing, so that they aren't mistaken for "no firewall" and don't block
 * the rest of the host's report.
 */
export const createFirewallFactReader = (tools: ReadFirewallOptions): ReadFirewall => {
  const { host, repairs, observe = () => observeFirewall(host) } = tools
  const sessions = createSshSessionReader(tools)
  const readOthers = createOtherFirewallReader(tools)
  const read = async (): Promise<FirewallFact> => {
    const observed = await observe() // Detect other firewalls only after `observe()`, because that call also repairs Drover's rules.
    const others = await readOthers((observed?.state.active ?? null) !== null)
    if (observed === null)
      return {
        ...EMPTY_FACT,
        backend: null,
        ...others,
        unread: (await hasDroverFirewallFiles(host))
          ? await unreadableFact(host, 'nft is no longer installed')
          : null,
      }
    const { active, staged } = observed.state
    return {
      active: active?.digests ?? null,
      staged: staged?.digests ?? null,
      backend: observed.backend,
      ...others,
      unread: null,
      ssh: await sessions(),
      outside: true,
      repairs: repairs(),
    }
  }
  return () =>
    read().catch(async (error: unknown) => ({
      ...EMPTY_FACT,
      ...(await readOthers(true)),
      unread: await unreadableFact(host, describeError(error)),
      repairs: repairs(),
    }))
}

/**
 * Reads the firewall state once. The long-running agent service uses another reader, which also counts how
 * often it repaired the rules.
 */
export const readFirewall: FactReader<'firewall'> = (host) =>
  createFirewallFactReader({ host, repairs: () => 0, monotonic: () => 0 })()
