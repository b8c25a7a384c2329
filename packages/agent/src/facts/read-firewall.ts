import { DroverError, type FirewallFact, MOST_SESSIONS, NO_FIREWALL } from '@drover/protocol'
import type { FirewallState } from '../core/firewall/state.ts'
import { FIREWALL_AT } from '../host/firewall/at.ts'
import type { InCharge } from '../host/firewall/read-in-charge.ts'
import { readSshPorts, readSshSessions } from '../host/read/ssh-sessions.ts'
import type { HostReader } from '../host/host.ts'

/** Reads how the firewall of this host stands. */
export type ReadFirewall = () => Promise<FirewallFact>

/** What this agent tells where there is nothing to tell. */
const NOTHING: FirewallFact = { ...NO_FIREWALL, outside: true }

/** What a look at the firewall found, and by which backend. */
export type FirewallSeen = { readonly backend: string; readonly state: FirewallState }

/**
 * What reading needs: the host, how often the rules were put back, a clock that never goes back (ms), and how
 * to look (null: no backend).
 */
export type FirewallTools = {
  readonly host: HostReader
  readonly repairs: () => number
  readonly monotonic: () => number
  readonly see?: () => Promise<FirewallSeen | null>
}

/** How long the ports of sshd stay known, in ms. */
const PORTS_AFTER = 300_000

/**
 * Reads which SSH sessions are open; none where that cannot be told, for the step that tries rules asks on
 * its own.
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
 * How long it stays known who else is in charge, in ms: to ask takes some programs. A person who turns one
 * off looks again soon, unless it stands beside our rules.
 */
const ASK_AFTER = { settled: 300_000, inTheWay: 15_000 } as const

type Others = Pick<FirewallFact, 'inCharge' | 'frontEnd' | 'replaced'>

/** For how many ms an answer holds. While a step turns one off, the note is there before it is off. */
const lastsFor = (known: Others, replaced: Others['replaced'], isGuarded: boolean): number => {
  const hasFrontEnd = known.frontEnd !== undefined
  if (known.replaced !== replaced || (replaced !== undefined && hasFrontEnd)) return 0
  return known.inCharge === null || (isGuarded && hasFrontEnd) ? ASK_AFTER.settled : ASK_AFTER.inTheWay
}

/**
 * Reads who else is in charge. Where it cannot be asked what was known stays; before rules are tried, the
 * step asks on its own and goes by its answer alone.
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

/** Looks at the firewall of a host. */
export const seeFirewall = async (host: HostReader): Promise<FirewallSeen | null> => {
  const backend = await host.firewall.backend()
  return backend === null ? null : { backend, state: await host.firewall.state() }
}

/**
 * True where files that go with rules of ours are on the host: from before they are first in force until they
 * are removed.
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
 * Builds the reader; it is made to be called every few seconds, so it remembers for a while who else is in
 * charge. It never fails: what cannot be read is told as that, so that it neither counts as no firewall nor
 * keeps the other facts back.
 */
export const createReadFirewall = (tools: FirewallTools): ReadFirewall => {
  const { host, repairs, see = () => seeFirewall(host) } = tools
  const [sessions, readOthers] = [rememberPorts(tools), rememberOthers(tools)]
  const read = async (): Promise<FirewallFact> => {
    const seen = await see() // first of all: to look is also to put the rules back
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
