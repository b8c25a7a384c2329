import { DroverError, type FirewallFact, MOST_SESSIONS, NO_FIREWALL } from '@drover/protocol'
import type { FirewallState } from '../core/firewall/state.ts'
import { FIREWALL_AT } from '../host/firewall/at.ts'
import type { InCharge } from '../host/firewall/read-in-charge.ts'
import { readSshPorts, readSshSessions } from '../host/read/ssh-sessions.ts'
import type { HostReader } from '../host/host.ts'

/** Reads the state of this host's firewall. */
export type ReadFirewall = () => Promise<FirewallFact>

/** The firewall fact of a host with no rules. */
const NOTHING: FirewallFact = { ...NO_FIREWALL, outside: true }

/** The observed firewall state and the backend that reported it. */
export type FirewallSeen = { readonly backend: string; readonly state: FirewallState }

/**
 * Dependencies for reading the firewall: the host, a count of rule repairs, a monotonic clock in ms, and an
 * optional observer that returns null if there is no backend.
 */
export type FirewallTools = {
  readonly host: HostReader
  readonly repairs: () => number
  readonly monotonic: () => number
  readonly see?: () => Promise<FirewallSeen | null>
}

const PORTS_AFTER = 300_000

/**
 * Creates a reader of open SSH sessions. It returns none on error, which is safe because the firewall trial
 * step does its own check.
 */
const rememberPorts = ({ host, monotonic }: FirewallTools): (() => Promise<FirewallFact['ssh']>) => {
  let known: { readonly at: number; readonly ports: readonly number[] } | null = null
  const read = async (): Promise<FirewallFact['ssh']> => {
    if (known === null || monotonic() - known.at >= PORTS_AFTER)
      known = { at: monotonic(), ports: await readSshPorts(host) }
    return [...(await readSshSessions(host, known.ports))].slice(0, MOST_SESSIONS)
  }
  return () => read().catch(() => [])
}

/**
 * How long to cache which other firewall is active, because detection runs several programs. The time is
 * short while one blocks Drover's rules, because the operator may be about to disable it.
 */
const ASK_AFTER = { settled: 300_000, inTheWay: 15_000 } as const

type Others = Pick<FirewallFact, 'inCharge' | 'frontEnd' | 'replaced'>

/**
 * Returns how long the cached result stays valid. While a step disables a front end, the `replaced` marker
 * appears before the front end is off, so nothing is cached.
 */
const lastsFor = (known: Others, replaced: Others['replaced'], isGuarded: boolean): number => {
  const hasFrontEnd = known.frontEnd !== undefined
  if (known.replaced !== replaced || (replaced !== undefined && hasFrontEnd)) return 0
  return known.inCharge === null || (isGuarded && hasFrontEnd) ? ASK_AFTER.settled : ASK_AFTER.inTheWay
}

/**
 * Creates a reader that detects other active firewalls and keeps the last result on error. The firewall trial
 * step does its own check and doesn't rely on this.
 */
const rememberOthers = ({ host, monotonic }: FirewallTools): ((isGuarded: boolean) => Promise<Others>) => {
  let known: { readonly at: number; readonly others: Others } | null = null
  const read = async (isGuarded: boolean): Promise<Others> => {
    const replaced = (await host.firewall.replaced()) ?? undefined
    if (known !== null && monotonic() - known.at < lastsFor(known.others, replaced, isGuarded))
      return known.others
    known = { at: monotonic(), others: othersOf(await host.firewall.inCharge(), replaced) }
    return known.others
  }
  return (isGuarded) => read(isGuarded).catch(() => known?.others ?? { inCharge: null })
}

const othersOf = (found: InCharge | null, replaced: Others['replaced']): Others => ({
  inCharge: found?.evidence ?? null,
  ...(found === null || found.frontEnd === null ? {} : { frontEnd: found.frontEnd }),
  ...(replaced === undefined ? {} : { replaced }),
})

/** Reads a host's firewall state. Returns null if it has no firewall backend. */
export const seeFirewall = async (host: HostReader): Promise<FirewallSeen | null> => {
  const backend = await host.firewall.backend()
  return backend === null ? null : { backend, state: await host.firewall.state() }
}

/**
 * Returns true if any of Drover's firewall files exist. They are written before the rules first apply, and
 * stay until the rules are removed.
 */
const hasTraces = async (host: HostReader): Promise<boolean> => {
  for (const path of [FIREWALL_AT.active, FIREWALL_AT.revert, FIREWALL_AT.unitFile])
    if (await host.files.has(path)) return true
  return false
}

const unread = async (host: HostReader, why: string): Promise<FirewallFact['unread']> => ({
  why: why.slice(0, 400),
  traces: await hasTraces(host).catch(() => true),
})

const wordsOf = (error: unknown): string => {
  const evidence = error instanceof DroverError ? error.evidence.trim() : ''
  const said = error instanceof Error ? error.message : String(error)
  return evidence === '' ? said : `${said}: ${evidence}`
}

/**
 * Creates a caching reader of the firewall fact, to be called every few seconds. It never throws. A read
 * error is reported in the fact, so that it isn't mistaken for "no firewall" and doesn't block other facts.
 */
export const createReadFirewall = (tools: FirewallTools): ReadFirewall => {
  const { host, repairs, see = () => seeFirewall(host) } = tools
  const [sessions, readOthers] = [rememberPorts(tools), rememberOthers(tools)]
  const read = async (): Promise<FirewallFact> => {
    const seen = await see() // Observing must come first, because it also repairs the rules.
    const others = await readOthers((seen?.state.active ?? null) !== null)
    if (seen === null)
      return {
        ...NOTHING,
        backend: null,
        ...others,
        unread: (await hasTraces(host)) ? await unread(host, 'nft is no longer installed') : null,
      }
    const { active, staged } = seen.state
    return {
      active: active?.digests ?? null,
      staged: staged?.digests ?? null,
      backend: seen.backend,
      ...others,
      unread: null,
      ssh: await sessions(),
      outside: true,
      repairs: repairs(),
    }
  }
  return () =>
    read().catch(async (error: unknown) => ({
      ...NOTHING,
      ...(await readOthers(true)),
      unread: await unread(host, wordsOf(error)),
      repairs: repairs(),
    }))
}
