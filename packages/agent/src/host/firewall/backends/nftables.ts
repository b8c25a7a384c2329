import {
  canonicalMembers,
  canonicalRuleset,
  DroverError,
  FIREWALL,
  type Members,
  type Ruleset,
  rulesDigest,
} from '@drover/protocol'
import { renderBootUnit } from '../../../core/firewall/boot-unit.ts'
import { arm, changeMembers, dropTable, keep, prepare, whole } from '../../../core/firewall/commands.ts'
import { generationOf } from '../../../core/firewall/generation.ts'
import { type NftCommand, transaction } from '../../../core/firewall/nft.ts'
import { type FirewallState, NO_TABLE, stateOf } from '../../../core/firewall/state.ts'
import { parseTable } from '../../../core/firewall/table.ts'
import type { PartsReader, PartsWriter } from '../../parts.ts'
import { absolutePath } from '../../path.ts'
import { TOOL_FOLDERS } from '../../tools.ts'
import { FIREWALL_AT } from '../at.ts'
import type { FirewallBackend, Staging } from '../backend.ts'
import { armTimer, disarm } from '../dead-man.ts'

const LIST = ['-j', 'list', 'table', ...FIREWALL.table.split(' ')] as const

const COUNTS = /"(?:packets|bytes)": ?\d+/g

/**
 * The agent polls every few seconds and usually gets the same text. Parsing it again each time would
 * permanently grow its memory use.
 */
const KNOWN = {
  kernel: new WeakMap<PartsReader, Parsed>(),
  kept: new WeakMap<PartsReader, Parsed>(),
} as const
type Parsed = { readonly text: string; readonly state: FirewallState }

const parsed = (host: PartsReader, from: keyof typeof KNOWN, text: string): FirewallState => {
  const before = KNOWN[from].get(host)
  if (before?.text === text) return before.state
  const state = stateOf(parseTable(text))
  KNOWN[from].set(host, { text, state })
  return state
}

const read = async (host: PartsReader): Promise<FirewallState> => {
  const ran = await host.tools.read('nft', LIST)
  if (ran.code === 0) return parsed(host, 'kernel', ran.stdout.replaceAll(COUNTS, '"packets":0'))
  if (/No such file or directory/.test(ran.stderr)) return NO_TABLE
  throw new DroverError('step.tool', "nft can't list its table", { evidence: ran.stderr })
}

const readKept = async (host: PartsReader): Promise<Ruleset | null> => {
  const text = await host.files.text(FIREWALL_AT.active)
  return text === null ? null : (parsed(host, 'kept', text).active?.ruleset ?? null)
}

const load = async (host: PartsWriter, path: string): Promise<void> => {
  const ran = await host.tools.change('nft', ['-j', '-f', path])
  if (ran.code !== 0)
    throw new DroverError('step.tool', 'nft rejects the rules; none of them are in force', {
      evidence: ran.stderr,
    })
}

/** Loads the commands as one atomic nft transaction. */
const run = async (host: PartsWriter, commands: readonly NftCommand[]): Promise<void> => {
  if (commands.length === 0) return
  await host.files.write(FIREWALL_AT.transaction, transaction(commands), 0o600)
  try {
    await load(host, FIREWALL_AT.transaction)
  } finally {
    await host.files.remove(FIREWALL_AT.transaction)
  }
}

const stage = async (host: PartsWriter, { ruleset, windowMs }: Staging): Promise<void> => {
  const rules = rulesDigest(ruleset)
  const { active } = await read(host)
  const goesBackTo = active === null || active.ruleset === null ? null : active.digests.rules
  await armTimer(host, (await host.files.text(FIREWALL_AT.active)) ?? transaction(dropTable), windowMs)
  await run(host, [...prepare(ruleset), ...arm(rules, goesBackTo, windowMs)])
}

const persist = (host: PartsWriter, ruleset: Ruleset): Promise<void> =>
  host.files.write(FIREWALL_AT.active, transaction(whole(ruleset)), 0o600)

const nftPath = async (host: PartsReader): Promise<string> => {
  for (const folder of TOOL_FOLDERS)
    if (await host.files.has(absolutePath(`${folder}/nft`))) return `${folder}/nft`
  return 'nft'
}

const enableAtBoot = async (host: PartsWriter): Promise<void> => {
  const text = renderBootUnit(await nftPath(host))
  if ((await host.files.text(FIREWALL_AT.unitFile)) !== text)
    await host.files.write(FIREWALL_AT.unitFile, text, 0o644)
  await host.units.reload()
  const unit = await host.units.state(FIREWALL.unit)
  if (!unit.enabled) await host.units.enable(FIREWALL.unit)
}

/** systemd only propagates restarts of nftables.service to Drover's unit while that unit is active. */
const beActive = async (host: PartsWriter): Promise<void> => {
  if ((await host.units.state(FIREWALL.unit)).active !== 'active') await host.units.start(FIREWALL.unit)
}

const commit = async (host: PartsWriter, ruleset: Ruleset): Promise<void> => {
  const rules = rulesDigest(ruleset)
  await disarm(host)
  await persist(host, ruleset)
  await enableAtBoot(host)
  const { generations } = await read(host)
  const id = generationOf(rules)
  const others = generations.filter((one) => one !== id)
  await run(host, generations.includes(id) ? keep(rules, others) : whole(ruleset))
  await beActive(host)
}

/** Connections from removed members stay open until their conntrack entries are deleted. */
const forget = async (host: PartsWriter, gone: readonly string[]): Promise<void> => {
  if (gone.length === 0 || !(await host.tools.has('conntrack'))) return
  for (const address of gone)
    await host.tools.change('conntrack', ['-D', '-f', address.includes(':') ? 'ipv6' : 'ipv4', '-s', address])
}

const MOST_TRIES = 3

const setMembers = async (host: PartsWriter, members: Members): Promise<void> => {
  const wanted = canonicalMembers(members)
  for (let tries = 1; ; tries += 1) {
    const { active } = await read(host)
    if (active === null || active.ruleset === null)
      throw new DroverError('firewall.other-rules', 'no firewall rules from Drover are in force')
    const ruleset = canonicalRuleset({ ...active.ruleset, ...wanted })
    await persist(host, ruleset)
    const had = canonicalMembers(active.ruleset)
    try {
      await run(host, changeMembers(active.digests.rules, had, wanted))
      return await forget(
        host,
        had.nodes.filter((one) => !wanted.nodes.includes(one)),
      )
    } catch (error) {
      if (tries >= MOST_TRIES) throw error // Retry, because the resident agent may have applied the new list in the meantime.
    }
  }
}

const restore = async (host: PartsWriter): Promise<void> => {
  if (await host.files.has(FIREWALL_AT.active)) return load(host, FIREWALL.active)
  if ((await read(host)) !== NO_TABLE) await run(host, dropTable)
}

const remove = async (host: PartsWriter): Promise<readonly string[]> => {
  const removed: string[] = []
  await disarm(host)
  const unit = await host.units.state(FIREWALL.unit)
  if (unit.enabled) await host.units.disable(FIREWALL.unit)
  if (unit.active === 'active') await host.units.stop(FIREWALL.unit)
  for (const path of [FIREWALL_AT.unitFile, FIREWALL_AT.active]) {
    if (!(await host.files.has(path))) continue
    await host.files.remove(path)
    removed.push(path)
  }
  await host.units.reload()
  await host.files.removeEmpty(FIREWALL_AT.folder)
  if ((await read(host)) === NO_TABLE) return removed
  await run(host, dropTable)
  return [...removed, `table ${FIREWALL.table}`]
}

/**
 * The firewall backend that manages Drover's own nftables table. It needs nft 1.0 or newer with JSON support.
 */
export const nftables: FirewallBackend = {
  name: 'nftables',
  isThere: (host) => host.tools.has('nft'),
  read,
  readKept,
  stage,
  commit,
  setMembers,
  restore,
  remove,
}
