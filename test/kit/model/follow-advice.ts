// A person who knows only what Drover prints, and which machines don't come on.
import { harming } from './harm.ts'
import type { Machine } from './machine.ts'
import { hasCurrentData, isRestoreUnfinished, LOSES_WRITES, wouldLoseNeedlessly } from './needless-loss.ts'
import { changeIn, STORED_SECRET } from './promises.ts'
import { addMachine, reinstallMachine } from './recovery-events.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, HOUR } from './specs.ts'
import type { Turn } from './turn.ts'

export type Advised = Pick<Turn, 'site' | 'decisions' | 'memory' | 'cluster'>

/** What a command must have said before it destroys these data. */
const WARNINGS: Readonly<Record<string, RegExp>> = {
  'the writes since a snapshot': LOSES_WRITES,
  'shop/data': /shop\/data/,
}

/** A login must never reach the CLI, which would start a real ssh. */
const HAS_LOGIN = /@/
/** These show a plan and ask, so they can be tried without an effect. */
const ASKS_FIRST = /^drover (?:apply|replace host|restore|rotate|reboot|volume restore|shutdown) /
const DECLINED = /is discarded|[Nn]othing was changed\.?$/m
/** A person presses Ctrl-C when a command has waited for this long. */
const PATIENCE_MS = 6 * HOUR

/**
 * Only a user's own spec file, a new machine, and one that doesn't start after a shutdown may be
 * placeholders.
 */
const fillIn = async ({ site, cluster }: Advised, command: string): Promise<readonly string[]> => {
  const words = command.split(' ').slice(1)
  const change = Number(changeIn(cluster, site.state.clusters.get(cluster)?.spec).split(' ')[1])
  if (command.includes('-f SPEC'))
    words[words.indexOf('SPEC')] = site.writeSpec(cluster, site.specOf(cluster, { change }))
  if (command.includes('--with HOST')) words[words.indexOf('HOST')] = await findSuccessor(site, cluster)
  const login = words.findIndex((word) => HAS_LOGIN.test(word))
  if (login >= 0) words[login] = await enrolAt(site, words[login].replace(/.*@/, ''))
  const dead = site
    .siteOf(cluster)
    .machines.filter(
      ({ id, power }) => power === 'lost' && id in (site.state.clusters.get(cluster)?.resolved.roles ?? {}),
    )
  return words.flatMap((word) => (word === 'HOST' ? dead.map(({ name }) => name) : word))
}

/** Stands in for ssh. A machine that a restored database lacks is reinstalled first. */
const enrolAt = async (site: ModelSite, address: string): Promise<string> => {
  const old = site.world.machines.find(({ ip, power }) => ip === address && power === 'on')
  if (old === undefined) throw new Error(`no machine answers at ${address}`)
  old.power = 'lost'
  return (await reinstallMachine(site, { ...old, name: old.name.replace(/(?<=-\d+)-\d+$/, '') })).name
}

/** Returns a free machine, or a new one. */
const findSuccessor = async (site: ModelSite, cluster: ClusterName, taken: readonly string[] = []) => {
  const { lost = {} } = site.state.clusters.get(cluster)?.resolved ?? {}
  const free = site
    .siteOf(cluster)
    .machines.find(
      ({ id, power, facts, name }) =>
        site.state.hosts.has(id) &&
        !(id in lost) &&
        power === 'on' &&
        facts.claim === null &&
        !taken.includes(name),
    )
  const isMember = free !== undefined && site.membersOf(cluster).includes(free)
  const { id, name } = free === undefined || isMember ? await addMachine(site, cluster, 'server') : free
  return site.state.hosts.get(id)?.name ?? name
}

export const runOnTerminal = async (
  advised: Advised,
  command: string,
  { agrees, patienceMs = PATIENCE_MS }: { readonly agrees: boolean; readonly patienceMs?: number },
) => {
  const { site, cluster } = advised
  const taken: string[] = []
  const ask = async (question: string): Promise<string> => {
    if (question.startsWith('What replaces'))
      return taken[taken.push(await findSuccessor(site, cluster, taken)) - 1]
    if (!agrees) return 'n'
    return question.includes('type the name') ? cluster : 'y'
  }
  const { afterTick } = site
  const end = site.now + patienceMs
  site.afterTick = async () => {
    await afterTick()
    if (site.now > end) throw new Error('^C')
  }
  const { code, out, err } = await site
    .runCli(await fillIn(advised, command), { ask, isTerminal: true, from: `${site.lans[cluster]}.200` })
    .catch((error: unknown) => {
      if (site.now <= end) throw error
      return { code: 130, out: '', err: '^C\n' }
    })
    .finally(() => (site.afterTick = afterTick))
  return { code, shown: `$ ${command}\n${out}${err}` }
}

/** Tries each command that asks first, and declines. Returns what is wrong with one, and what it has shown. */
export const findBadAdvice = async (advised: Advised, lines: readonly string[]): Promise<string | null> => {
  const unfilled = lines.find((line) => /\b(?:(?<!--with )HOST|CLUSTER|NAME|RUN)\b|[{?]/.test(line))
  if (unfilled !== undefined) return `has advice that is refused\n$ ${unfilled}\nit has a placeholder\n`
  for (const line of new Set(
    lines.filter((one) => ASKS_FIRST.test(one) && !HAS_LOGIN.test(one) && !one.includes(' && ')),
  )) {
    const { code, shown } = await runOnTerminal(advised, line, { agrees: false })
    if (code !== 0 && (!DECLINED.test(shown) || shown.includes('\nERROR ')))
      return `has advice that is refused\n${shown}`
    if (LOSES_WRITES.test(shown) && wouldLoseNeedlessly(advised.site, advised.cluster))
      return harming('data', `is advised a restore although a running majority has all writes\n${shown}`)
  }
  return null
}

/** Whoever follows the advice approves what it applies. */
const recordApproval = ({ site, decisions, memory }: Advised, line: string): void => {
  decisions.stopped.clear()
  for (const { id, change, secret } of memory.plans)
    if (line.includes(id)) decisions.approved.set(change, secret)
  const applied = /drover apply (\S+)/.exec(line)?.[1]
  if (applied !== undefined)
    decisions.approved.set(changeIn(applied, site.state.clusters.get(applied)?.spec), STORED_SECRET)
  // A shutdown that a person continues has a new deadline.
  for (const [cluster, { run }] of memory.shutdowns) if (line.includes(run)) memory.shutdowns.delete(cluster)
}

/** Does what the advice on an etcd member that Drover doesn't know says. */
export const removeByHand = ({ site, cluster }: Advised, node: string): void => {
  const { k3s, machines } = site.siteOf(cluster)
  for (const machine of machines.filter(({ name }) => name === node))
    Object.assign(machine, { facts: { ...machine.facts, k3s: null, etcd: 'none' }, isWipedByHand: true })
  Reflect.deleteProperty(k3s.nodes, node)
  k3s.members.delete(node)
}

/** Does what a command with `sudo` does that stops k3s on a host. */
export const stopByHand = (machine: Machine): void => {
  const { facts } = machine
  machine.facts = { ...facts, k3s: facts.k3s && { ...facts.k3s, state: 'stopped' }, etcd: 'none' }
}

/** Types a command line as it is printed, and returns what a terminal would show. */
export const typeLine = async (advised: Advised, line: string) => {
  const { site, memory, cluster } = advised
  // The advice could have been to turn a machine on. A run that goes on has had its own approval.
  const isNeedless =
    hasCurrentData(site, cluster, ({ power }) => power !== 'lost') &&
    (/drover (?:restore|replace) /.test(line) || !isRestoreUnfinished(site, cluster))
  const { restoredAt } = site.world.k3s[cluster]
  recordApproval(advised, line)
  let all = ''
  memory.isTyping = true
  for (const command of line.split(' && ')) {
    const { code, shown } = await runOnTerminal(advised, command, { agrees: true })
    all += shown
    // The person runs what it prints on a new machine.
    if (code === 0 && command.startsWith('drover join-command')) await addMachine(site, cluster, 'server')
    if (code !== 0) break
  }
  for (const [data, warning] of Object.entries(WARNINGS)) if (warning.test(all)) site.namedLosses.add(data)
  memory.isTyping = false
  const losesWrites = LOSES_WRITES.test(all) || site.world.k3s[cluster].restoredAt !== restoredAt
  return { shown: all, losesNeedlessly: isNeedless && losesWrites }
}
