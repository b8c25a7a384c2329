import {
  normalizeMemberAddresses,
  canonicalRuleset,
  DroverError,
  FIREWALL_LAYOUT,
  type FirewallMembers,
  type Ruleset,
  rulesDigest,
} from '@drover/protocol'
import { renderFirewallBootUnit } from '../../core/firewall/boot-unit.ts'
import {
  startTrialCommands,
  updateMembersCommands,
  dropTableCommands,
  commitGenerationCommands,
  prepareGenerationCommands,
  replaceTableCommands,
} from '../../core/firewall/commands.ts'
import { generationIdOf, type RuleForm } from '../../core/firewall/generation.ts'
import { type NftCommand, renderNftTransaction } from '../../core/firewall/nft.ts'
import { type FirewallState, EMPTY_FIREWALL_STATE, firewallStateOf } from '../../core/firewall/state.ts'
import { parseNftTable } from '../../core/firewall/table.ts'
import type { BaseHostReader, BaseHostWriter } from '../subsystems.ts'
import { absolutePath } from '../path.ts'
import { TOOL_FOLDERS } from '../tools.ts'
import { FIREWALL_PATHS } from './paths.ts'
import type { FirewallBackend, FirewallTrialRequest } from './backend.ts'
import { armRollbackTimer, disarmRollbackTimer } from './rollback-timer.ts'

const TABLE_ARGS = ['table', ...FIREWALL_LAYOUT.table.split(' ')] as const
const LIST_TABLE_ARGS = ['-j', 'list', ...TABLE_ARGS] as const

const COUNTS = /"(?:packets|bytes)": ?\d+/g

/**
 * Caches the last parsed nft output. The agent polls every few seconds and usually gets the same text, and
 * parsing it each time would permanently grow its memory use.
 */
const PARSE_CACHE = {
  kernel: new WeakMap<BaseHostReader, ParsedTable>(),
  saved: new WeakMap<BaseHostReader, ParsedTable>(),
} as const
type ParsedTable = { readonly text: string; readonly state: FirewallState }

const parseCached = (host: BaseHostReader, from: keyof typeof PARSE_CACHE, text: string): FirewallState => {
  const before = PARSE_CACHE[from].get(host)
  if (before?.text === text) return before.state
  const state = firewallStateOf(parseNftTable(text))
  PARSE_CACHE[from].set(host, { text, state })
  return state
}

const read = async (host: BaseHostReader): Promise<FirewallState> => {
  const ran = await host.tools.read('nft', LIST_TABLE_ARGS)
  if (ran.code === 0) return parseCached(host, 'kernel', ran.stdout.replaceAll(COUNTS, '"packets":0'))
  if (/No such file or directory/.test(ran.stderr)) return EMPTY_FIREWALL_STATE
  throw new DroverError('step.tool', "nft can't list its table", { evidence: ran.stderr })
}

const readSaved = async (host: BaseHostReader): Promise<Ruleset | null> => {
  const text = await host.files.text(FIREWALL_PATHS.active)
  return text === null ? null : (parseCached(host, 'saved', text).active?.ruleset ?? null)
}

const load = async (host: BaseHostWriter, path: string): Promise<void> => {
  const ran = await host.tools.change('nft', ['-j', '-f', path])
  if (ran.code !== 0)
    throw new DroverError('step.tool', 'nft rejects the rules; none of them are active', {
      evidence: ran.stderr,
    })
}

/** Loads the commands as one atomic nft transaction. */
const run = async (host: BaseHostWriter, commands: readonly NftCommand[]): Promise<void> => {
  if (commands.length === 0) return
  await host.files.write(FIREWALL_PATHS.transaction, renderNftTransaction(commands), 0o600)
  try {
    await load(host, FIREWALL_PATHS.transaction)
  } finally {
    await host.files.remove(FIREWALL_PATHS.transaction)
  }
}

/**
 * Deletes Drover's table, and returns false if there was none. It uses no transaction file, because /etc is
 * read-only for the Drover agent's service.
 */
const dropTable = async (host: BaseHostWriter): Promise<boolean> => {
  if ((await read(host)) === EMPTY_FIREWALL_STATE) return false
  const ran = await host.tools.change('nft', ['delete', ...TABLE_ARGS])
  if (ran.code !== 0 && (await read(host)) !== EMPTY_FIREWALL_STATE)
    throw new DroverError('step.tool', "nft can't delete its table", { evidence: ran.stderr })
  return true
}

const stage = async (host: BaseHostWriter, { ruleset, windowMs }: FirewallTrialRequest): Promise<void> => {
  const rules = rulesDigest(ruleset)
  const { active } = await read(host)
  const rollbackRules = active === null || active.ruleset === null ? null : active.digests.rules
  await armRollbackTimer(
    host,
    (await host.files.text(FIREWALL_PATHS.active)) ?? renderNftTransaction(dropTableCommands),
    windowMs,
  )
  await run(host, [
    ...prepareGenerationCommands(ruleset),
    ...startTrialCommands(rules, rollbackRules, windowMs),
  ])
}

const persist = (host: BaseHostWriter, ruleset: Ruleset, form?: RuleForm): Promise<void> =>
  host.files.write(FIREWALL_PATHS.active, renderNftTransaction(replaceTableCommands(ruleset, form)), 0o600)

const nftPath = async (host: BaseHostReader): Promise<string> => {
  for (const folder of TOOL_FOLDERS)
    if (await host.files.has(absolutePath(`${folder}/nft`))) return `${folder}/nft`
  return 'nft'
}

const enableAtBoot = async (host: BaseHostWriter): Promise<void> => {
  const text = renderFirewallBootUnit(await nftPath(host))
  if ((await host.files.text(FIREWALL_PATHS.unitFile)) !== text)
    await host.files.write(FIREWALL_PATHS.unitFile, text, 0o644)
  await host.units.reload()
  const unit = await host.units.state(FIREWALL_LAYOUT.unit)
  if (!unit.enabled) await host.units.enable(FIREWALL_LAYOUT.unit)
}

/**
 * Starts Drover's firewall unit if needed, because systemd only propagates restarts of nftables.service to it
 * while it is active.
 */
const ensureUnitActive = async (host: BaseHostWriter): Promise<void> => {
  if ((await host.units.state(FIREWALL_LAYOUT.unit)).active !== 'active')
    await host.units.start(FIREWALL_LAYOUT.unit)
}

const commit = async (host: BaseHostWriter, ruleset: Ruleset): Promise<void> => {
  const rules = rulesDigest(ruleset)
  await disarmRollbackTimer(host)
  await persist(host, ruleset)
  await enableAtBoot(host)
  const { generations } = await read(host)
  const id = generationIdOf(rules)
  const others = generations.filter((one) => one !== id)
  await run(
    host,
    generations.includes(id) ? commitGenerationCommands(rules, others) : replaceTableCommands(ruleset),
  )
  await ensureUnitActive(host)
}

/**
 * Deletes the conntrack entries of removed cluster members, because their open connections would otherwise
 * keep working.
 */
const dropConnections = async (host: BaseHostWriter, removed: readonly string[]): Promise<void> => {
  if (removed.length === 0 || !(await host.tools.has('conntrack'))) return
  for (const address of removed)
    await host.tools.change('conntrack', ['-D', '-f', address.includes(':') ? 'ipv6' : 'ipv4', '-s', address])
}

const MAX_ATTEMPTS = 3

const setMembers = async (host: BaseHostWriter, members: FirewallMembers): Promise<void> => {
  const wanted = normalizeMemberAddresses(members)
  for (let tries = 1; ; tries += 1) {
    const { active } = await read(host)
    if (active === null || active.ruleset === null)
      throw new DroverError('firewall.other-rules', 'no firewall rules from Drover are active')
    const ruleset = canonicalRuleset({ ...active.ruleset, ...wanted })
    await persist(host, ruleset, active)
    const current = normalizeMemberAddresses(active.ruleset)
    try {
      await run(host, updateMembersCommands(active.digests.rules, current, wanted))
      return await dropConnections(
        host,
        current.nodes.filter((one) => !wanted.nodes.includes(one)),
      )
    } catch (error) {
      if (tries >= MAX_ATTEMPTS) throw error // Retry, because the agent service may have updated the member addresses in the meantime.
    }
  }
}

const restore = async (host: BaseHostWriter): Promise<void> => {
  if (await host.files.has(FIREWALL_PATHS.active)) return load(host, FIREWALL_LAYOUT.active)
  await dropTable(host)
}

const remove = async (host: BaseHostWriter): Promise<readonly string[]> => {
  const removed: string[] = []
  await disarmRollbackTimer(host)
  const unit = await host.units.state(FIREWALL_LAYOUT.unit)
  if (unit.enabled) await host.units.disable(FIREWALL_LAYOUT.unit)
  if (unit.active === 'active') await host.units.stop(FIREWALL_LAYOUT.unit)
  for (const path of [FIREWALL_PATHS.unitFile, FIREWALL_PATHS.active]) {
    if (!(await host.files.has(path))) continue
    await host.files.remove(path)
    removed.push(path)
  }
  await host.units.reload()
  await host.files.removeEmpty(FIREWALL_PATHS.folder)
  return (await dropTable(host)) ? [...removed, `table ${FIREWALL_LAYOUT.table}`] : removed
}

/** The firewall backend that manages Drover's own nftables table. It needs nft 1.0 or newer with JSON support. */
export const nftablesBackend: FirewallBackend = {
  name: 'nftables',
  isAvailable: (host) => host.tools.has('nft'),
  read,
  readSaved,
  stage,
  commit,
  setMembers,
  restore,
  remove,
}
