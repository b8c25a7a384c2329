import { isDeepStrictEqual } from 'node:util'
import type { PlanResponse } from '@drover/protocol'
import { formatNameList, type LabelSelector } from '@drover/protocol/summary'
import { admitHosts } from '../actions/admit-hosts.ts'
import { approvePlan, printPlan } from '../actions/execute-plan.ts'
import { withNamespaceWorkloads } from '../actions/restore-namespace.ts'
import { CliError, nullIfNotFound } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { nameArgument, parsePlanId } from '../input/arguments.ts'
import { selectorArgument } from '../input/labels.ts'
import { printResult } from '../output.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import type { Io } from '../io.ts'
import { fetchPlan } from '../queries/resources.ts'
import { WAIT_OPTION } from '../input/shared-options.ts'
import { addConsentOptions, type ConsentOptions } from '../actions/recovery-consent.ts'

/** The `--file` flag of `drover approve`. */
const PLAN_SOURCE_OPTION = [
  '-f, --file <file>',
  'refuse the plan unless it was made from exactly this spec file and its manifests',
] as const

const checkPlanSource = async (io: Io, id: string, file: string): Promise<void> => {
  const { text, folder } = await readSpec(io, file)
  const planned = await io.client().call('forecast.spec', { params: { id } })
  const isSame =
    planned.text === text && isDeepStrictEqual({ ...planned.files }, { ...readManifestFiles(text, folder) })
  if (!planned.isOriginal || !isSame)
    throw new CliError(
      3,
      `plan ${id} was made from another spec or other manifests than ${file}; nothing was changed`,
      {
        remedy: `Plan again, and review the new plan: drover plan -f ${file}`,
      },
    )
}

/** Fetches a plan to approve. With `file`, throws unless the plan was made from that spec. */
const fetchReviewedPlan = async (io: Io, id: string, file: string | undefined): Promise<PlanResponse> => {
  const plan = await fetchPlan(io, id).catch(nullIfNotFound)
  if (plan === null)
    throw new CliError(1, `there is no plan ${id} that your token can see (resource.unknown)`, {
      remedy: `Plans that nobody approves are deleted after 30 days. Plan again: drover plan -f ${file ?? 'FILE'}`,
      code: 'resource.unknown',
    })
  if (file !== undefined) await checkPlanSource(io, id, file)
  return plan
}

type Options = ConsentOptions & {
  readonly wait?: boolean
  readonly file?: string
  readonly selector?: LabelSelector
}

const approveHost = async (io: Io, name: string | undefined, options: Options): Promise<void> => {
  const { selector } = options
  if (selector !== undefined && name !== undefined)
    throw new CliError(2, 'name either a host or a selector, not both')
  if (selector !== undefined) return admitHosts(io, selector, options)
  if (name === undefined) throw new CliError(2, 'which host? drover approve host NAME')
  const host = await io.client().call('host.approve', { params: { name: nameArgument(name) } })
  printResult(io, host, `${host.name} is now ${host.state}\n`)
}

const approveTemplate = async (io: Io, name: string | undefined): Promise<void> => {
  if (name === undefined) throw new CliError(2, 'which template? drover approve template NAME')
  const result = await io.client().call('template.approve', { params: { name: nameArgument(name) } })
  const text =
    result.clusters.length === 0
      ? `No broken box is holding back template ${name}.`
      : `The faults of ${formatNameList(result.clusters)} no longer hold back template ${name}.`
  printResult(io, result, `${text}\nTo see its boxes: drover describe template ${name}\n`)
}

/** `drover approve PLAN`, `drover approve host NAME|-l SELECTOR` and `drover approve template NAME` */
export const approve: CliCommand = (command, io) => {
  addConsentOptions(command)
    .description(
      'approve a plan by its ID, a host that is pending or was cloned (approve host NAME), or a template that broken boxes hold back (approve template NAME)',
    )
    .argument('<plan>', 'ID of the plan, or the word host or template')
    .argument('[name]', 'name of the host or template')
    .option(...PLAN_SOURCE_OPTION)
    .option(
      '-l, --selector <selector>',
      'admit all free hosts with these labels, such as role=shop',
      selectorArgument,
    )
    .option('-y, --yes', 'admit the selected hosts without asking')
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addHelpText(
      'after',
      '\nExample: drover approve fc-abcdefghijklmnop --wait\n         drover approve host node-4\n         drover approve host -l role=shop',
    )
    .action(async (target: string, name: string | undefined, options: Options) => {
      if (target === 'host' || target === 'hosts') return approveHost(io, name, options)
      if (options.selector !== undefined)
        throw new CliError(2, '--selector only works with hosts: drover approve host -l role=shop')
      if (target === 'template') return approveTemplate(io, name)
      parsePlanId(target)
      if (name !== undefined)
        throw new CliError(2, `unexpected argument ${JSON.stringify(name)}; use: drover approve ${target}`)
      const plan = await fetchReviewedPlan(io, target, options.file)
      if (plan.run !== null)
        throw new CliError(3, `${target} has already been approved, as run ${plan.run}`, {
          remedy: `Follow it with: drover status ${plan.cluster}`,
        })
      printPlan(io, plan)
      await withNamespaceWorkloads(io, { plan, ...options }, () => approvePlan(io, plan, options))
    })
}
