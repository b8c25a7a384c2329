import type { PlanResponse } from '@drover/protocol'
import {
  type ApprovalOptions,
  executePlan,
  throwOnPlanErrors,
  WAIT_OPTION,
  YES_OPTION,
} from '../actions/execute-plan.ts'
import type { CliCommand } from '../command.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import { readSpec } from '../input/read-spec.ts'
import { jsonText } from '../render/text/json-yaml.ts'
import { type PlanDetailOptions, printPlan, STEPS_OPTION } from '../actions/print-plan.ts'
import { outputOption } from '../input/arguments.ts'

/** The spec file to plan. `upgrade` resolves a k3s version such as `stable` or `1.36` to its newest release. */
type SpecOptions = { readonly file: string; readonly upgrade?: true }

const UPGRADE_OPTION = [
  '--upgrade',
  'if k3s.version is a channel such as stable or 1.36, upgrade to its newest release',
] as const

const requestPlan = async (io: Io, { file, upgrade }: SpecOptions): Promise<PlanResponse> => {
  const { text, cluster, folder } = await readSpec(io, file)
  const files = readManifestFiles(text, folder)
  return io.client().call('cluster.forecast', {
    params: { name: cluster },
    query: upgrade === undefined ? {} : { upgrade: 'yes' },
    body: { spec: text, ...(Object.keys(files).length === 0 ? {} : { files }) },
  })
}

/** `drover plan -f FILE` */
export const plan: CliCommand = (program, io) => {
  program
    .command('plan')
    .description('show what a spec would change, without changing anything')
    .requiredOption('-f, --file <file>', 'the spec file, or - for standard input')
    .option(...UPGRADE_OPTION)
    .option(...STEPS_OPTION)
    .addOption(outputOption())
    .action(async (options: PlanDetailOptions & SpecOptions & { output: string }) => {
      const response = await requestPlan(io, options)
      if (options.output === 'json') io.out(jsonText(response))
      else printPlan(io, response, options)
      throwOnPlanErrors(response)
      if (!response.quiet && options.output !== 'json')
        io.out(`\nApprove it with: drover approve ${response.id}\n`)
    })
}

/** `drover apply -f FILE [--yes] [--wait]` */
export const apply: CliCommand = (program, io) => {
  program
    .command('apply')
    .description('show what a spec would change, ask for approval, and apply it')
    .requiredOption('-f, --file <file>', 'the spec file, or - for standard input')
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .option(...UPGRADE_OPTION)
    .option(...STEPS_OPTION)
    .action(async (options: ApprovalOptions & SpecOptions) =>
      executePlan(io, await requestPlan(io, options), options),
    )
}
