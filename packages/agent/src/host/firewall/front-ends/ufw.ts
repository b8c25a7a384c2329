import { parseUfwRules, ufwArguments, ufwRulesOf } from '../../../core/firewall/ufw-rules.ts'
import { isUfwEnabled } from '../../../core/firewall/other-firewalls.ts'
import type { BaseHostReader, BaseHostWriter } from '../../subsystems.ts'
import { absolutePath } from '../../path.ts'
import { runUnconfined } from '../../transient-units.ts'
import { type FirewallFrontEnd, listDifference, type ReplaceableFrontEnd } from '../front-end.ts'

const textOf = async (host: BaseHostReader, path: string): Promise<string> =>
  (await host.files.text(absolutePath(path))) ?? ''

/** With IPV6=no, ufw neither accepts IPv6 rules nor reads their file. */
const hasIpv6 = async (host: BaseHostReader): Promise<boolean> =>
  /^\s*IPV6\s*=\s*["']?yes/im.test(await textOf(host, '/etc/default/ufw'))

const compare: FirewallFrontEnd['compare'] = async (host, allowances) => {
  const isDual = await hasIpv6(host)
  const files = ['/etc/ufw/user.rules', ...(isDual ? ['/etc/ufw/user6.rules'] : [])]
  const { ours, taken } = parseUfwRules(
    (await Promise.all(files.map((path) => textOf(host, path)))).join('\n'),
  )
  const wanted = allowances.filter(({ from }) => isDual || !from.includes(':')).flatMap(ufwRulesOf)
  return { lacking: listDifference(wanted, [...ours, ...taken]), surplus: listDifference(ours, wanted) }
}

const change = async (
  host: BaseHostWriter,
  action: 'add' | 'delete',
  rules: readonly string[],
): Promise<void> => {
  for (const rule of rules) await runUnconfined(host, ['ufw', ...ufwArguments(action, rule)])
}

/**
 * The ufw front end. Its config file says whether it is enabled, because its service runs either way.
 * Drover's rules come last, so that an admin's denials win.
 */
export const ufw: ReplaceableFrontEnd = {
  name: 'ufw',
  enabledEvidence: async (host) =>
    isUfwEnabled(await textOf(host, '/etc/ufw/ufw.conf')) && (await host.tools.which('ufw')) !== null
      ? 'ENABLED=yes in /etc/ufw/ufw.conf'
      : null,
  rulePattern: /\bufw6?-/,
  readInboundRules: async (host) => {
    const files = ['/etc/default/ufw', '/etc/ufw/user.rules', '/etc/ufw/user6.rules']
    return (await Promise.all(files.map((path) => textOf(host, path)))).join('\n').split('\n')
  },
  compare,
  add: (host, rules) => change(host, 'add', rules),
  remove: (host, rules) => change(host, 'delete', rules),
  cleanUp: async (host) => {
    if ((await host.tools.which('ufw')) !== null)
      await change(host, 'delete', (await compare(host, [])).surplus)
  },
  turn: async (host, to) => {
    await runUnconfined(host, ['ufw', '--force', to === 'on' ? 'enable' : 'disable'])
  },
}
