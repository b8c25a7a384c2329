import {
  firewalldRulesOf,
  parseFirewalldPolicy,
  FIREWALLD_POLICIES,
  type FirewalldPolicy,
} from '../../../core/firewall/firewalld-rules.ts'
import type { BaseHostReader, BaseHostWriter } from '../../subsystems.ts'
import { type AbsolutePath, absolutePath } from '../../path.ts'
import { readToolOutput } from '../../tools.ts'
import { runUnconfined } from '../../transient-units.ts'
import { listDifference, type ReplaceableFrontEnd } from '../front-end.ts'
import { isUnitRunning } from '../../units.ts'

const POLICY_NAMES = Object.keys(FIREWALLD_POLICIES) as readonly FirewalldPolicy[]
/**
 * The priority of Drover's firewalld policies. They run after zone rules, so that an admin's denials and bans
 * win, but before a zone rejects the remaining traffic.
 */
const PRIORITY = 100

const fileOf = (policy: FirewalldPolicy, suffix = ''): AbsolutePath =>
  absolutePath(`/etc/firewalld/policies/${policy}.xml${suffix}`)

const run = (host: BaseHostWriter, ...args: readonly string[]): Promise<string> =>
  runUnconfined(host, ['firewall-cmd', ...args])

const readOurs = async (host: BaseHostReader, policy: FirewalldPolicy): Promise<readonly string[]> =>
  parseFirewalldPolicy(policy, (await host.files.text(fileOf(policy))) ?? '')

/**
 * Creates Drover's own firewalld policies, so that the zone files stay untouched. Reloads firewalld if it
 * hasn't picked them up yet.
 */
const createPolicies = async (host: BaseHostWriter): Promise<void> => {
  for (const policy of POLICY_NAMES) {
    if ((await readOurs(host, policy)).length > 0) continue
    if (!(await host.files.has(fileOf(policy)))) await run(host, '--permanent', `--new-policy=${policy}`)
    const own = ['--permanent', `--policy=${policy}`]
    await run(host, ...own, `--set-priority=${String(PRIORITY)}`)
    await run(host, ...own, '--add-ingress-zone=ANY')
    await run(host, ...own, `--add-egress-zone=${FIREWALLD_POLICIES[policy]}`)
  }
  if (listDifference(POLICY_NAMES, (await run(host, '--get-policies')).split(/\s+/)).length > 0)
    await run(host, '--reload')
}

/**
 * Changes the runtime and permanent rules separately, because a firewalld reload would flush k3s's rules. The
 * permanent ones come last, because Drover reads them to tell whether the change is complete.
 */
const change = async (
  host: BaseHostWriter,
  action: 'add' | 'remove',
  rules: readonly string[],
): Promise<void> => {
  for (const policy of POLICY_NAMES) {
    const own = rules.filter((rule) => rule.startsWith(`${policy} `))
    const args = [
      `--policy=${policy}`,
      ...own.map((rule) => `--${action}-rich-rule=${rule.slice(policy.length + 1)}`),
    ]
    if (own.length === 0) continue
    await run(host, ...args)
    await run(host, '--permanent', ...args)
  }
}

/** Reads the zone of the default route's interface, and the sources of all active zones. */
const readInboundRules = async ({ tools }: BaseHostReader): Promise<readonly string[]> => {
  const ask = (...args: readonly string[]): Promise<string> => readToolOutput(tools, 'firewall-cmd', args)
  const routes = await Promise.all(
    ['-4', '-6'].map((family) => tools.read('ip', [family, 'route', 'show', 'default'])),
  )
  const device = / dev (\S+)/.exec(routes.map(({ stdout }) => stdout).join('\n'))?.[1] ?? ''
  const zone = await ask(`--get-zone-of-interface=${device}`).catch(() => ask('--get-default-zone'))
  const [rules, active] = await Promise.all([
    ask(`--zone=${zone.trim()}`, '--list-all'),
    ask('--get-active-zones'),
  ])
  return [...rules.split('\n'), ...active.split('\n').filter((line) => line.includes('sources:'))].map(
    (line) => line.trim(),
  )
}

/** The firewalld front end. It needs policy support, which arrived in firewalld 0.9. */
export const firewalld: ReplaceableFrontEnd = {
  name: 'firewalld',
  enabledEvidence: async (host) => {
    if ((await host.tools.which('firewall-cmd')) === null) return null
    return isUnitRunning(await host.units.state('firewalld')) ? 'its service is active' : null
  },
  rulePattern: /^firewalld|\bINPUT_ZONES\b/,
  readInboundRules,
  compare: async (host, allowances) => {
    const ours = (await Promise.all(POLICY_NAMES.map((policy) => readOurs(host, policy)))).flat()
    const wanted = allowances.flatMap(firewalldRulesOf)
    return { lacking: listDifference(wanted, ours), surplus: listDifference(ours, wanted) }
  },
  add: async (host, rules) => {
    await createPolicies(host)
    await change(host, 'add', rules)
  },
  remove: (host, rules) => change(host, 'remove', rules),
  // Deletes Drover's policy files. The empty policies stay in firewalld's memory until its next reload.
  cleanUp: async (host) => {
    for (const policy of POLICY_NAMES)
      for (const suffix of ['', '.old']) await host.files.remove(fileOf(policy, suffix))
  },
  turn: async (host, to) => {
    await runUnconfined(host, ['systemctl', to === 'on' ? 'enable' : 'disable', '--now', 'firewalld'])
  },
}
