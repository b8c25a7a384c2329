import { DroverError, type FrontEndName, type Members, type Ruleset } from '@drover/protocol'
import { type FirewallState, rulesetsIn } from '../core/firewall/state.ts'
import type { FirewallBackend, Staging } from './firewall/backend.ts'
import { BACKENDS } from './firewall/backends/index.ts'
import { disarm } from './firewall/dead-man.ts'
import {
  alignFrontEnds,
  compareFrontEnds,
  forgetFrontEnds,
  openFrontEnds,
  readReplaced,
  turnFrontEnd,
} from './firewall/merge.ts'
import { type InCharge, readInCharge } from './firewall/read-in-charge.ts'
import type { PartsReader, PartsWriter } from './parts.ts'

/** The rules of Drover on this host, whatever carries them out here. */
export type FirewallReader = {
  /** The name of what carries rules out here; null where the host has nothing that could. */
  readonly backend: () => Promise<string | null>
  /** What is in force now. Throws DroverError firewall.backend where nothing carries rules out. */
  readonly state: () => Promise<FirewallState>
  /** What is kept on disk for the next boot; null: nothing. */
  readonly kept: () => Promise<Ruleset | null>
  /** Who else decides what comes in; null where nobody does. Runs some programs: about 50 ms. */
  readonly inCharge: () => Promise<InCharge | null>
  /** The front end that Drover has turned off; null: none. */
  readonly replaced: () => Promise<FrontEndName | null>
  /** Whether a front end keeps out what these rules let in, or has rules of Drover's that they don't need. */
  readonly compare: (rulesets: readonly Ruleset[]) => Promise<'lacking' | 'surplus' | null>
}

/** Rules that may be changed; throws as `state` does. */
export type FirewallWriter = FirewallReader & {
  /** Puts rules in force for a while: unless they are committed, the host goes back by itself. */
  readonly stage: (wanted: Staging) => Promise<void>
  /** Keeps what is staged (or in force) for good: on disk first, then in the kernel. */
  readonly commit: (ruleset: Ruleset) => Promise<void>
  /** Changes the members of what is in force, on disk first. */
  readonly setMembers: (members: Members) => Promise<void>
  /**
   * Puts in force what is kept on disk, or nothing where nothing is; what is staged ends by it, its timer
   * does not.
   */
  readonly restore: () => Promise<void>
  /** Stops the timer of a stage; none is fine. */
  readonly disarm: () => Promise<void>
  /** Has the front ends let through what is in force or on trial, beside whatever they do. */
  readonly open: () => Promise<void>
  /** The same, and nothing else of Drover's stays in them. */
  readonly align: () => Promise<void>
  /** Turns a front end off, or on again. */
  readonly turn: (name: FrontEndName, to: 'on' | 'off') => Promise<void>
  /** Takes all of it away, and turns on what it replaced; names what was there. */
  readonly remove: () => Promise<readonly string[]>
}

/** The first backend that the host has what it takes for; null: none. */
const backendOn = async (host: PartsReader): Promise<FirewallBackend | null> => {
  for (const backend of BACKENDS) if (await backend.isThere(host)) return backend
  return null
}

const needed = async (host: PartsReader): Promise<FirewallBackend> => {
  const found = await backendOn(host)
  if (found === null) throw new DroverError('firewall.backend', "nft isn't installed")
  return found
}

const inForce = async (host: PartsReader): Promise<readonly Ruleset[]> => {
  const backend = await needed(host)
  return rulesetsIn(await backend.read(host), await backend.readKept(host))
}

const remove = async (host: PartsWriter): Promise<readonly string[]> => {
  const replaced = await readReplaced(host)
  if (replaced !== null) await turnFrontEnd(host, replaced, 'on')
  const removed = await (await needed(host)).remove(host)
  await forgetFrontEnds(host)
  return removed
}

/**
 * The firewall of a host, by what its other parts can do. A front end is opened before the rules that need
 * it, and closed after them.
 */
export const firewallOf = (parts: PartsWriter): FirewallWriter => {
  const align = async (): Promise<void> => alignFrontEnds(parts, await inForce(parts))
  return {
    backend: async () => (await backendOn(parts))?.name ?? null,
    state: async () => (await needed(parts)).read(parts),
    kept: async () => (await backendOn(parts))?.readKept(parts) ?? null,
    inCharge: () => readInCharge(parts),
    replaced: () => readReplaced(parts),
    compare: async (rulesets) => {
      const all = await compareFrontEnds(parts, rulesets)
      return (['lacking', 'surplus'] as const).find((how) => all.some((one) => one[how].length > 0)) ?? null
    },
    stage: async (wanted) => {
      await openFrontEnds(parts, [wanted.ruleset])
      await (await needed(parts)).stage(parts, wanted)
    },
    commit: async (ruleset) => {
      await (await needed(parts)).commit(parts, ruleset)
      await align()
    },
    setMembers: async (members) => {
      await openFrontEnds(
        parts,
        (await inForce(parts)).map((ruleset) => ({ ...ruleset, ...members })),
      )
      await (await needed(parts)).setMembers(parts, members)
      await align()
    },
    restore: async () => (await needed(parts)).restore(parts),
    disarm: () => disarm(parts),
    open: async () => openFrontEnds(parts, await inForce(parts)),
    align,
    turn: (name, to) => turnFrontEnd(parts, name, to),
    remove: () => remove(parts),
  }
}
