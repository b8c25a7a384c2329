import {
  iptablesDeletions,
  iptablesInsertions,
  iptablesRulesOf,
  parseOwnIptablesRules,
  rejectsByDefault,
  withIptablesRules,
  withoutIptablesRules,
} from '../../../core/firewall/iptables-rules.ts'
import { absolutePath } from '../../path.ts'
import { runUnconfined } from '../../transient-units.ts'
import type { BaseHostReader, BaseHostWriter } from '../../subsystems.ts'
import { type FirewallFrontEnd, listDifference } from '../front-end.ts'

/** The files of Debian's iptables-persistent and Red Hat's iptables-services, and the units that load them. */
const RULES_FILES = [
  { path: '/etc/iptables/rules.v4', tool: 'iptables', unit: 'netfilter-persistent' },
  { path: '/etc/iptables/rules.v6', tool: 'ip6tables', unit: 'netfilter-persistent' },
  { path: '/etc/sysconfig/iptables', tool: 'iptables', unit: 'iptables' },
  { path: '/etc/sysconfig/ip6tables', tool: 'ip6tables', unit: 'ip6tables' },
] as const
type RulesFile = (typeof RULES_FILES)[number] & { readonly text: string }

const readFiles = async (host: BaseHostReader): Promise<readonly RulesFile[]> => {
  const all = await Promise.all(
    RULES_FILES.map(async (file) => ({
      ...file,
      text: (await host.files.text(absolutePath(file.path))) ?? '',
    })),
  )
  return all.filter(({ text }) => text !== '')
}

/** Each of this front end's rules starts with the path of its file. */
const withPath = ({ path }: RulesFile, rules: readonly string[]): readonly string[] =>
  rules.map((rule) => `${path} ${rule}`)

const compare: FirewallFrontEnd['compare'] = async (host, allowances) => {
  const files = await readFiles(host)
  const ours = files.flatMap((file) => withPath(file, parseOwnIptablesRules(file.text)))
  const wanted = files
    .filter(({ text }) => rejectsByDefault(text))
    .flatMap((file) => {
      const own = allowances.filter(({ from }) => from.includes(':') === (file.tool === 'ip6tables'))
      return withPath(file, own.flatMap(iptablesRulesOf))
    })
  return { lacking: listDifference(wanted, ours), surplus: listDifference(ours, wanted) }
}

const CHANGES = {
  add: { commandsFor: iptablesInsertions, edit: withIptablesRules },
  remove: { commandsFor: iptablesDeletions, edit: withoutIptablesRules },
} as const

/**
 * Changes the kernel's rules and the rules file separately. Loading the file would flush k3s's rules, and
 * saving the kernel's rules would make k3s's rules permanent. The file is changed last, because Drover reads
 * it to tell whether the change is complete.
 */
const change = async (
  host: BaseHostWriter,
  action: keyof typeof CHANGES,
  all: readonly string[],
): Promise<void> => {
  const { commandsFor, edit } = CHANGES[action]
  for (const { path, tool, text } of await readFiles(host)) {
    const rules = all.filter((rule) => rule.startsWith(`${path} `)).map((rule) => rule.slice(path.length + 1))
    if (rules.length === 0) continue
    const list = `${tool} -w -S INPUT && ${tool} -w -S FORWARD`
    const commands = commandsFor(await runUnconfined(host, ['sh', '-c', list]), rules)
    await runUnconfined(host, [`${tool}-restore`, '-w', '--noflush'], {
      stdin: ['*filter', ...commands, 'COMMIT', ''].join('\n'),
    })
    // The agent's sandbox can't write the rules file. The draft copy keeps its owner, mode and label.
    const draft = `${path}.drover`
    const replace = `cp -aL ${path} ${draft} && cat >${draft} && sync ${draft} && mv ${draft} ${path}`
    await runUnconfined(host, ['sh', '-c', replace], { stdin: edit(text, rules) })
  }
}

/**
 * iptables rules that are loaded at boot and reject other traffic, as on Oracle Cloud's Ubuntu images. They
 * are never flushed or turned off, because some of them may protect the boot volume.
 */
export const iptables: FirewallFrontEnd = {
  name: 'iptables',
  enabledEvidence: async (host) => {
    for (const { path, unit, text } of await readFiles(host))
      if (rejectsByDefault(text) && (await host.units.state(unit)).enabled)
        return `${path} rejects other traffic`
    return null
  },
  rulePattern: /^\*filter$|"family": ?"ip6?", ?"table": ?"filter", ?"name": ?"INPUT"/m,
  readInboundRules: async (host) =>
    (await readFiles(host))
      .filter(({ text }) => rejectsByDefault(text))
      .flatMap(({ text }) => text.split('\n'))
      .filter((line) => /(?:^:|-A )INPUT /.test(line))
      .map((line) => line.trim()),
  compare,
  add: (host, rules) => change(host, 'add', rules),
  remove: (host, rules) => change(host, 'remove', rules),
  cleanUp: async (host) => change(host, 'remove', (await compare(host, [])).surplus),
}
