import type { Command } from 'commander'
import { ClusterNameSchema, type PlanResponse } from '@drover/protocol'
import type { RolloutPlan } from '@drover/protocol/rollouts'
import { discardedClaimSchema } from '@drover/protocol/volumes'
import {
  type ApprovalOptions,
  executePlan,
  type PlanDetailOptions,
  renderPlan,
  showPlan,
  STEPS_OPTION,
  throwOnPlanErrors,
} from '../actions/execute-plan.ts'
import { executeRollout, showRolloutPlan } from '../actions/approve-rollout.ts'
import { planSpecFolder } from '../actions/plan-spec-folder.ts'
import { planTemplate } from '../actions/plan-template.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { readManifestFiles, specBodyOf } from '../input/read-manifests.ts'
import { addRolloutOptions, hasRolloutOptions, type RolloutOptions } from '../input/rollout-options.ts'
import { isFolder } from '../input/spec-folder.ts'
import type { Io } from '../io.ts'
import { readSpec, type SpecFile } from '../input/read-spec.ts'
import { DRY_RUN_NOTICE, printResult } from '../output.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'
import { WAIT_OPTION, YES_OPTION } from '../input/shared-options.ts'

/**
 * The cluster or spec file to plan. `upgrade` resolves a k3s version such as `stable` or `1.36` to its newest
 * release.
 */
type SpecOptions = {
  readonly cluster?: string | undefined
  readonly file?: string
  readonly upgrade?: true
  readonly discardClaims?: string[]
}

const UPGRADE_OPTION = [
  '--upgrade',
  'if k3s.version is a channel such as stable or 1.36, upgrade to its newest release',
] as const

const CLUSTER_ARGUMENT = ['[cluster]', "use this cluster's approved spec again, to repair its hosts"] as const
const FILE_OPTION = [
  '-f, --file <file>',
  'the spec file, a template, a folder of specs, or - for standard input',
] as const

const usageError = (message: string, remedy: string): CliError => new CliError(2, message, { remedy })

const parseClaims = (text: string): string[] => {
  const names = text.split(',').map((name) => name.trim())
  const invalid = names.find((name) => !discardedClaimSchema().safeParse(name).success)
  if (invalid === undefined) return names
  throw usageError(
    `${JSON.stringify(invalid)} isn't the name of a claim`,
    'Name each as NAMESPACE/NAME, as in --discard-claims shop/cache,shop/tmp',
  )
}

export const DISCARD_OPTION = [
  '--discard-claims <claims>',
  'let the plan delete the data of these claims with a host or an add-on, as NAMESPACE/NAME,…',
  parseClaims,
] as const

/** Returns the parser for a command's cluster argument, which is easily mistaken for the spec file. */
const clusterParserFor =
  (command: string) =>
  (text: string): string => {
    if (/[./]|^-$/.test(text))
      throw usageError(
        `${text} looks like a file, not a cluster`,
        `To use it as the spec: drover ${command} -f ${text}`,
      )
    if (ClusterNameSchema.safeParse(text).success) return text
    throw usageError(
      `${JSON.stringify(text)} isn't a valid cluster name`,
      'List the clusters with drover get clusters',
    )
  }

/** Exactly one of a cluster and a spec file must be given. Checked before the coordinator is contacted. */
const checkSpecSource = (
  command: string,
  cluster: string | undefined,
  { file, upgrade }: SpecOptions,
): void => {
  const both = `For a spec file: drover ${command} -f FILE. For a cluster's approved spec: drover ${command} CLUSTER`
  if (cluster === undefined && file === undefined)
    throw usageError('which spec? Name a file or a cluster', both)
  if (cluster === undefined) return
  if (file !== undefined) throw usageError('name either a cluster or a spec file, not both', both)
  if (upgrade !== undefined)
    throw usageError('--upgrade needs a spec file', `Run drover ${command} -f FILE --upgrade`)
}

type PlanOptions = PlanDetailOptions & SpecOptions & RolloutOptions & { readonly output: string }

const checkOptions = (command: Command): void =>
  checkSpecSource(command.name(), command.args[0], command.opts<PlanOptions>())

/** A folder or a template is planned as a rollout. Any other source is planned for a single cluster. */
type Source = { readonly planRollout: () => Promise<RolloutPlan> } | { readonly spec: SpecFile | null }

const readSource = async (io: Io, options: PlanOptions): Promise<Source> => {
  const { file } = options
  if (file === undefined) return { spec: null }
  if (isFolder(file)) return { planRollout: () => planSpecFolder(io, { ...options, file }) }
  const spec = await readSpec(io, file)
  return spec.isTemplate ? { planRollout: () => planTemplate(io, spec, { ...options, file }) } : { spec }
}

const checkedSource = async (io: Io, command: Command): Promise<Source> => {
  const options = command.opts<PlanOptions>()
  const source = await readSource(io, options)
  if ('spec' in source && hasRolloutOptions(options))
    throw usageError(
      '--canary, --wave-size and --wave-wait need a folder of specs, or a template',
      `Leave them out, or run drover ${command.name()} -f DIR`,
    )
  if ('planRollout' in source && options.steps === true)
    throw usageError(
      '--steps shows one cluster, not a folder or template',
      'For one of its specs: drover plan -f FILE --steps',
    )
  if ('planRollout' in source && options.discardClaims !== undefined)
    throw usageError(
      '--discard-claims is for one cluster, not a folder or template',
      `Apply that cluster's spec first: drover ${command.name()} -f FILE --discard-claims ${options.discardClaims.join(',')}`,
    )
  return source
}

const printRolloutPlan = (io: Io, summary: RolloutPlan, { output }: PlanOptions): void => {
  showRolloutPlan(io, summary, summary)
  if (!summary.quiet && output !== 'json') io.out(`\nApprove it with: drover rollout approve ${summary.id}\n`)
}

type ApplyOptions = PlanOptions & ApprovalOptions & { readonly dryRun?: true }

const applyRollout = async (io: Io, summary: RolloutPlan, options: ApplyOptions): Promise<void> => {
  if (options.dryRun !== true) return executeRollout(io, summary, options)
  showRolloutPlan(io, summary)
  io.out(`\n${DRY_RUN_NOTICE}\n`)
}

type PlanCall = {
  readonly params: { readonly name: string }
  readonly body: { readonly spec?: string; readonly files?: ReturnType<typeof readManifestFiles> }
}

/** Without a spec in the body, the coordinator plans the cluster's approved spec. */
const planCallOf = (spec: SpecFile | null, name = ''): PlanCall => {
  if (spec === null) return { params: { name }, body: {} }
  const { text, cluster, folder } = spec
  return { params: { name: cluster }, body: specBodyOf(text, readManifestFiles(text, folder)) }
}

const requestPlan = async (
  io: Io,
  { upgrade, cluster, spec, discardClaims }: SpecOptions & { readonly spec: SpecFile | null },
  isDryRun = false,
): Promise<PlanResponse> => {
  const call = planCallOf(spec, cluster)
  return io.client().call('cluster.forecast', {
    ...call,
    body: { ...call.body, ...(discardClaims && { discardClaims }) },
    query: { ...(upgrade === undefined ? {} : { upgrade: 'yes' }), ...(isDryRun ? { dryRun: 'yes' } : {}) },
  })
}

/** `drover plan CLUSTER|-f FILE|-f DIR` */
export const plan: CliCommand = (command, io) => {
  command
    .description('show what a spec would change, without changing anything')
    .argument(...CLUSTER_ARGUMENT, clusterParserFor('plan'))
    .option(...FILE_OPTION)
    .option(...UPGRADE_OPTION)
    .option(...DISCARD_OPTION)
    .option(...STEPS_OPTION)
  addRolloutOptions(command)
    .addHelpText('after', '\nExample: drover plan -f home.yaml')
    .hook('preAction', checkOptions)
    .action(async (cluster: string | undefined, options: PlanOptions) => {
      const source = await checkedSource(io, command)
      if ('planRollout' in source) return printRolloutPlan(io, await source.planRollout(), options)
      const response = await requestPlan(io, { ...options, ...source, cluster }, true)
      printResult(io, response, renderPlan(response, { ...options, columns: io.columns }))
      throwOnPlanErrors(response)
      if (!response.quiet && options.output !== 'json')
        io.out(`\nApprove it with: drover approve ${response.id}\n`)
    })
}

/** `drover apply CLUSTER|-f FILE|-f DIR [--yes] [--wait]` */
export const apply: CliCommand = (command, io) => {
  command
    .description('show what a spec would change, ask for approval, and apply it')
    .argument(...CLUSTER_ARGUMENT, clusterParserFor('apply'))
    .option(...FILE_OPTION)
    .option(...YES_OPTION)
    .option('--dry-run', 'only show the plan')
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .option(...UPGRADE_OPTION)
    .option(...DISCARD_OPTION)
    .option(...STEPS_OPTION)
  addRolloutOptions(command)
    .addHelpText(
      'after',
      '\nExample: drover apply -f home.yaml\n         drover apply -f clusters/ --canary staging --wave-size 20 --wave-wait 10m',
    )
    .hook('preAction', checkOptions)
    .action(async (cluster: string | undefined, options: ApplyOptions) => {
      const source = await checkedSource(io, command)
      if ('planRollout' in source) return applyRollout(io, await source.planRollout(), options)
      const response = await requestPlan(io, { ...options, ...source, cluster }, options.dryRun)
      if (options.dryRun !== true) return executePlan(io, response, options)
      showPlan(io, response, options)
      throwOnPlanErrors(response)
      io.out(`\n${DRY_RUN_NOTICE}\n`)
    })
}
