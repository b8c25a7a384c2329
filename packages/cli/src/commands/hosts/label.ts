import {
  type AffectedCluster,
  allLabelsOf,
  conflictingLabels,
  formatNameList,
  type HostLabelsBody,
  type HostLabelsResponse,
} from '@drover/protocol'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'
import { sanitizeText } from '../../sanitize-text.ts'
import { printResult } from '../../output.ts'
import { fetchHosts, nameFilterOf } from '../../queries/fleet-lists.ts'
import { assertHostLabel } from '../../input/labels.ts'

const EXAMPLE = 'drover label host node-1 role=worker'

const usageError = (message: string, remedy = `Example: ${EXAMPLE}`): CliError =>
  new CliError(2, message, { remedy })

const parseKind = (text: string): string => {
  if (text === 'host' || text === 'hosts') return text
  throw usageError(
    `only hosts can be labelled, not ${JSON.stringify(text)}`,
    `Example: ${EXAMPLE}. The labels of Kubernetes Nodes come from servers.labels, agents.labels and nodes in the spec.`,
  )
}

const isLabelWord = (word: string): boolean => word.includes('=') || word.endsWith('-')

/** Parses `key=value`, or `key-`, whose value is null. */
const parseLabel = (word: string): readonly [string, string | null] => {
  const at = word.indexOf('=')
  const [key, value] = at === -1 ? [word.slice(0, -1), null] : [word.slice(0, at), word.slice(at + 1)]
  assertHostLabel(word, key, value ?? '')
  return [key, value]
}

const parseChange = (words: readonly string[], overwrite: boolean): HostLabelsBody => {
  const pairs = words.map(parseLabel)
  const values = new Map(pairs)
  const [twice] = pairs.find(([key, value]) => values.get(key) !== value) ?? []
  if (twice !== undefined) throw usageError(`the label ${twice} is given twice`, 'Give each key once.')
  return {
    set: Object.fromEntries(pairs.flatMap(([key, value]) => (value === null ? [] : [[key, value]]))),
    remove: pairs.flatMap(([key, value]) => (value === null ? [key] : [])),
    overwrite,
  }
}

/** Checks all hosts first, so that a mistake in one name or value changes none of them. */
const checkHosts = async (
  io: Io,
  names: readonly string[],
  { set, overwrite }: HostLabelsBody,
): Promise<void> => {
  const hosts = new Map(
    (await fetchHosts(io, nameFilterOf(names))).map((host) => [host.name, allLabelsOf(host)]),
  )
  for (const name of names) {
    const labels = hosts.get(name)
    if (labels === undefined)
      throw new CliError(1, `there is no host called ${name}; nothing was changed`, {
        remedy: 'List the hosts with drover get hosts',
      })
    const conflicts = overwrite ? [] : conflictingLabels(labels, set)
    if (conflicts.length > 0)
      throw new CliError(3, `${name} already has ${conflicts.join(', ')}; nothing was changed`, {
        remedy: 'To replace the value, add --overwrite.',
      })
  }
}

const hostLine = ({ host, changed, ...fields }: HostLabelsResponse): string => {
  const all = Object.entries(allLabelsOf(fields)).map(
    ([key, value]) => `${key}=${value.includes(' ') ? JSON.stringify(value) : value}`,
  )
  return `${host} ${changed.length === 0 ? 'is unchanged, and has' : 'now has'} ${all.join(' ') || 'no labels'}\n`
}

const ROLE_NAMES = { server: 'a server', agent: 'an agent' } as const

const changeText = ({ host, from, to }: AffectedCluster['changes'][number]): string => {
  if (to === null) return `remove ${host} and uninstall its k3s`
  return from === null ? `add ${host} as ${ROLE_NAMES[to]}` : `make ${host} ${ROLE_NAMES[to]}`
}

/**
 * Each host's response describes all pending changes of a cluster, so only the last response per cluster is
 * used.
 */
const clustersText = (results: readonly HostLabelsResponse[]): string => {
  const latest = new Map(
    results.flatMap(({ clusters }) => clusters).map(({ name, changes }) => [name, changes]),
  )
  const boxes = results.flatMap(({ awaitsTemplate }) => awaitsTemplate ?? [])
  if (latest.size + boxes.length === 0) return 'No cluster plans differently.\n'
  const ofTemplate = `A template reads these labels. Nothing changes on ${formatNameList(boxes)} until an admin applies the template that selects the host.\n`
  return [...latest]
    .map(([name, changes]) =>
      changes.length === 0
        ? `The spec of ${name} selects its current hosts again.\n`
        : `Cluster ${name} hasn't changed. Its next plan would ${changes.map(changeText).join(', ')}.\nTo review and apply that: drover apply ${name}\n`,
    )
    .concat(boxes.length === 0 ? [] : ofTemplate)
    .join('')
}

const HELP = `
A spec selects hosts by these labels. No cluster changes until you apply its spec again.
Example: ${EXAMPLE}
         drover label host node-1 node-2 site=cellar --overwrite
         drover label host node-1 site-`

/** `drover label host NAME… KEY=VALUE… KEY-…` */
export const label: CliCommand = (command, io) => {
  command.argument('<what>', 'host', parseKind)
  command
    .description('set or remove labels of hosts')
    .argument('<names-and-labels...>', 'names of hosts, then key=value to set a label, or key- to remove one')
    .option('--overwrite', 'replace the value of a label that a host already has')
    .addHelpText('after', HELP)
    .action(async () => {
      const words = command.processedArgs.at(-1) as string[]
      const names = [...new Set(words.filter((word) => !isLabelWord(word)).map(nameArgument))]
      if (names.length === 0) throw usageError('which host?')
      if (!words.some(isLabelWord))
        throw usageError('which label? Add key=value to set one, or key- to remove one')
      const body = parseChange(words.filter(isLabelWord), command.opts()['overwrite'] === true)
      await checkHosts(io, names, body)
      const results: HostLabelsResponse[] = []
      for (const name of names) {
        const result = await io.client().call('host-label.update', { params: { name }, body })
        results.push(result)
        io.out(sanitizeText(hostLine(result)))
      }
      printResult(io, results, sanitizeText(clustersText(results)))
    })
}
