import { parseUfwRules, ufwCommand, ufwRulesOf } from '../../../core/firewall/ufw-rules.ts'
import { ufwIsOn } from '../../../core/firewall/who-is-in-charge.ts'
import type { PartsReader, PartsWriter } from '../../parts.ts'
import { absolutePath } from '../../path.ts'
import { runUnconfined } from '../../run-unconfined.ts'
import { type FrontEnd, without } from '../front-end.ts'

const textOf = async (host: PartsReader, path: string): Promise<string> =>
  (await host.files.text(absolutePath(path))) ?? ''

/** With IPV6=no, ufw neither accepts IPv6 rules nor reads their file. */
const hasIpv6 = async (host: PartsReader): Promise<boolean> =>
  /^\s*IPV6\s*=\s*["']?yes/im.test(await textOf(host, '/etc/default/ufw'))

const compare: FrontEnd['compare'] = async (host, passes) => {
  const isDual = await hasIpv6(host)
  const files = ['/etc/ufw/user.rules', ...(isDual ? ['/etc/ufw/user6.rules'] : [])]
  const { ours, taken } = parseUfwRules(
    (await Promise.all(files.map((path) => textOf(host, path)))).join('\n'),
  )
  const wanted = passes.filter(({ from }) => isDual || !from.includes(':')).flatMap(ufwRulesOf)
  return { lacking: without(wanted, [...ours, ...taken]), surplus: without(ours, wanted) }
}

const change = async (host: PartsWriter, does: 'add' | 'delete', rules: readonly string[]): Promise<void> => {
  for (const rule of rules) await runUnconfined(host.tools, ['ufw', ...ufwCommand(does, rule)])
}

/**
 * The ufw front end. Its config file says whether it is enabled, because its service runs either way.
 * Drover's rules come last, so that an admin's denials win.
 */
export const ufw: FrontEnd = {
  name: 'ufw',
  whyOn: async (host) =>
    ufwIsOn(await textOf(host, '/etc/ufw/ufw.conf')) && (await host.tools.which('ufw')) !== null
      ? 'ENABLED=yes in /etc/ufw/ufw.conf'
      : null,
  mark: /\bufw6?-/,
  compare,
  add: (host, rules) => change(host, 'add', rules),
  remove: (host, rules) => change(host, 'delete', rules),
  forget: async (host) => {
    if ((await host.tools.which('ufw')) !== null)
      await change(host, 'delete', (await compare(host, [])).surplus)
  },
  turn: async (host, to) =>
    void (await runUnconfined(host.tools, ['ufw', '--force', to === 'on' ? 'enable' : 'disable'])),
}
