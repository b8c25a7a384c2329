import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { PlanResponse } from '@drover/protocol'
import { addApprovalOptions, type ApprovalOptions, executePlan } from '../actions/execute-plan.ts'
import {
  hasAdoptionObstacle,
  splitAdoptedSpec,
  type SplitSpec,
  writeFilesBeside,
  writeSchemaBeside,
} from '../actions/write-spec.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { readManifestFiles, specBodyOf } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import { nameArgument } from '../input/arguments.ts'

type Options = ApprovalOptions & { readonly from: readonly string[]; readonly file?: string }

const collect = (text: string, before: readonly string[] = []): readonly string[] => [
  ...before,
  ...text
    .split(',')
    .filter((name) => name !== '')
    .map(nameArgument),
]

const requestPlan = (io: Io, name: string, { text, files }: SplitSpec): Promise<PlanResponse> =>
  io.client().call('cluster.forecast', {
    params: { name },
    query: { adopt: 'yes' },
    body: specBodyOf(text, files),
  })

/** Plans with the spec in an existing file, because the user may have edited it. */
const planWithFile = async (io: Io, name: string, file: string): Promise<PlanResponse> => {
  io.out(`${file} already exists, so the plan uses the spec in it. To regenerate it, delete it first.\n\n`)
  const { text, folder } = await readSpec(io, file)
  return requestPlan(io, name, { text, files: readManifestFiles(text, folder) })
}

/** Plans with a generated spec, and writes it with its files unless the cluster can't be adopted. */
const planAndWrite = async (io: Io, name: string, [file, generated]: readonly [string, string]) => {
  const spec = splitAdoptedSpec(generated, file)
  const plan = await requestPlan(io, name, spec)
  if (hasAdoptionObstacle(plan)) {
    io.out(`The cluster can't be adopted as it is, so ${file} wasn't written.\n\n`)
    return plan
  }
  writeFilesBeside(file, { ...spec.files, [basename(file)]: spec.text })
  await writeSchemaBeside(io, file)
  const [first] = Object.keys(spec.files)
  const files = first === undefined ? '' : `, and its files in ${join(dirname(file), dirname(first))}`
  io.out(
    `The spec of the cluster is now in ${file}${files}. Keep it: to change the cluster, edit and apply it.\n\n`,
  )
  return plan
}

/** `drover adopt NAME --from HOST…` */
export const adopt: CliCommand = (command, io) => {
  command
    .description(
      'take over an existing k3s cluster: write its spec, show the plan, ask for approval and run it; nothing restarts',
    )
    .argument('<name>', 'name for the cluster', nameArgument)
    .requiredOption(
      '--from <hosts>',
      'names of all its hosts, separated by commas; each must already be enrolled',
      collect,
    )
    .option('-f, --file <file>', 'where to write the spec (default: NAME.yaml)')
  addApprovalOptions(command)
    .addHelpText('after', '\nExample: drover adopt home --from node-1,node-2,node-3')
    .action(async (name: string, options: Options) => {
      const file = options.file ?? `${name}.yaml`
      const { spec } = await io
        .client()
        .call('cluster.adopt', { params: { name }, body: { from: [...options.from] } })
      const plan = await (existsSync(file)
        ? planWithFile(io, name, file)
        : planAndWrite(io, name, [file, spec]))
      await executePlan(io, plan, options)
    })
}
