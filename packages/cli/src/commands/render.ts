import { parseDocument } from 'yaml'
import { formatLabels } from '@drover/protocol/summary'
import {
  fillPlaceholders,
  findMistypedLabel,
  missingLabelsOf,
  renderTemplate,
  type Template,
  type TemplateHost,
} from '@drover/protocol/templates'
import { requireTemplate } from '../actions/plan-template.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { nameArgument } from '../input/arguments.ts'
import { assertHostLabel, parseLabels } from '../input/labels.ts'
import { inlineFiles } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { fetchHosts } from '../queries/fleet-lists.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { allLabelsOf } from '@drover/protocol'
import { checkSpecOffline } from '@drover/protocol/spec'

type Options = { readonly file: string; readonly label: readonly string[] }
type Host = TemplateHost & { readonly cluster?: string | null }

const chooseHosts = async (
  io: Io,
  { select }: Template,
  { names, label }: Options & { names: readonly string[] },
): Promise<readonly Host[]> => {
  for (const [key, value] of Object.entries(parseLabels(label)))
    assertHostLabel(`${key}=${value}`, key, value)
  if (label.length > 0)
    return (names.length === 0 ? ['example'] : names).map((name) => ({
      name,
      labels: { ...select, ...parseLabels(label) },
    }))
  if (names.length > 0)
    return Promise.all(names.map((name) => io.client().call('host.read', { params: { name } })))
  const selector = formatLabels(select)
  const hosts = await fetchHosts(io, { selector })
  if (hosts.length > 0) return hosts
  throw new CliError(1, `no host has the labels ${selector}`, {
    remedy: 'To render it for an example host, add --label KEY=VALUE',
  })
}

const clusterNameOf = (template: Template, host: Host): string =>
  host.cluster ?? fillPlaceholders(template.cluster, host)

/** The files are put into the spec, so that it is complete. */
const specOf = (template: Template, host: Host) => {
  const cluster = clusterNameOf(template, host)
  const { text, files } = renderTemplate(template, { host, cluster })
  const document = parseDocument(text, { schema: 'failsafe' })
  inlineFiles(document, files)
  return { host: host.name, cluster, spec: document.toString({ lineWidth: 0 }) }
}

/** Makes the checks of a box's plan that need no coordinator. */
const errorsOf = (template: Template, host: Host): readonly string[] => {
  const missing = missingLabelsOf([template.cluster, ...template.placeholders], host)
  if (missing.length > 0) return missing.map((key) => `${host.name} has no label ${key}`)
  const mistyped = findMistypedLabel(template.placeholders, host)
  if (mistyped !== undefined) return [`${host.name}: its label ${mistyped.key} must be ${mistyped.expected}`]
  const { text, files } = renderTemplate(template, { host, cluster: clusterNameOf(template, host) })
  const { errors } = checkSpecOffline(text, files, { mayBeRunning: true })
  return errors.map(({ path, reason }) => `${host.name}: ${path}: ${reason}`)
}

const render = async (io: Io, names: readonly string[], options: Options): Promise<void> => {
  const file = await readSpec(io, options.file)
  if (!file.isTemplate)
    throw new CliError(2, `${options.file} isn't a template`, {
      remedy: 'A template has a line such as template: shops',
    })
  const template = await requireTemplate(io, file)
  const hosts = (await chooseHosts(io, template, { ...options, names }))
    .map((host) => ({ ...host, labels: allLabelsOf(host) }))
    .map((host) => ({ host, errors: errorsOf(template, host) }))
  const specs = hosts.filter(({ errors }) => errors.length === 0).map(({ host }) => specOf(template, host))
  printResult(io, specs, sanitizeText(specs.map(({ spec }) => spec).join('---\n')))
  const failures = hosts.flatMap(({ errors }) => errors)
  if (failures.length > 0)
    throw new CliError(1, failures.join('\n'), {
      remedy: 'To set a label: drover label host NAME KEY=VALUE --overwrite',
    })
}

/** `drover render -f FILE [HOST…]` */
export const renderCommand: CliCommand = (command, io) => {
  command
    .description('print the specs that a template gives its hosts, without changing anything')
    .argument('[hosts...]', 'names of hosts (default: all that the template selects)')
    .requiredOption('-f, --file <file>', 'the template, or - for standard input')
    .option(
      '--label <key=value>',
      'render for an example host with this label, without a coordinator; can be repeated',
      (text: string, before: readonly string[]) => [...before, text],
      [],
    )
    .addHelpText(
      'after',
      '\nExample: drover render -f shops.yaml box-17\n         drover render -f shops.yaml --label shop=17',
    )
    .action((names: readonly string[], options: Options) =>
      render(
        io,
        names.map((name) => nameArgument(name)),
        options,
      ),
    )
}
