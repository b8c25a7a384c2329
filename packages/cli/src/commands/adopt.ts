import { existsSync, writeFileSync } from 'node:fs'
import { type ApprovalOptions, executePlan, WAIT_OPTION, YES_OPTION } from '../actions/execute-plan.ts'
import { writeSchemaBeside } from '../actions/write-spec-schema.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { readSpec } from '../input/read-spec.ts'
import { STEPS_OPTION } from '../actions/print-plan.ts'
import { nameArgument, outputOption } from '../input/arguments.ts'

type Options = ApprovalOptions & { readonly from: readonly string[]; readonly file?: string }

const collect = (text: string, before: readonly string[] = []): readonly string[] => [
  ...before,
  ...text
    .split(',')
    .filter((name) => name !== '')
    .map(nameArgument),
]

/**
 * Writes the spec to a new file. If the file exists, returns its content instead, because the user may have
 * edited it.
 */
const writeOrReadSpec = async (io: Io, file: string, spec: string): Promise<string> => {
  if (existsSync(file)) {
    io.out(`${file} already exists, so the plan uses the spec in it. To regenerate it, delete it first.\n\n`)
    return (await readSpec(io, file)).text
  }
  writeFileSync(file, spec, { flag: 'wx' })
  await writeSchemaBeside(io, file)
  io.out(`The spec of the cluster is now in ${file}. Keep it: to change the cluster, edit and apply it.\n\n`)
  return spec
}

/** `drover adopt NAME --from HOST…` */
export const adopt: CliCommand = (program, io) => {
  program
    .command('adopt')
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
    .option(...STEPS_OPTION)
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .addOption(outputOption())
    .addHelpText('after', '\nExample: drover adopt home --from node-1,node-2,node-3')
    .action(async (name: string, options: Options) => {
      const file = options.file ?? `${name}.yaml`
      const client = io.client()
      const adoption = await client.call('cluster.adopt', {
        params: { name },
        body: { from: [...options.from] },
      })
      const spec = await writeOrReadSpec(io, file, adoption.spec)
      const plan = await client.call('cluster.forecast', {
        params: { name },
        query: { adopt: 'yes' },
        body: { spec },
      })
      await executePlan(io, plan, options)
    })
}
