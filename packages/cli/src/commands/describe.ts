import { Argument, Option } from 'commander'
import { stringify } from 'yaml'
import { type Cluster, groupAlike, NameSchema, renderAlike } from '@drover/protocol'
import { cleanText } from '../clean-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { describeHost } from '../render/describe-host.ts'
import { etcdText } from '../render/etcd.ts'
import { jsonText, yamlText } from '../render/machine.ts'
import { readChecks } from '../read-checks.ts'
import { readRun, readRunOf } from '../read-run.ts'
import { describeRun } from '../render/describe-run.ts'
import { schedulesText } from '../render/schedules.ts'
import { statusText } from '../render/status.ts'
import { whatIfText } from '../render/what-if.ts'
import { type PlanDetail, planText, STEPS_OPTION } from '../show-plan.ts'

/** Validates a name argument. An invalid name is a usage error, raised before any request is sent. */
export const nameArgument = (text: string): string => {
  const parsed = NameSchema.safeParse(text)
  if (!parsed.success)
    throw new CliError(
      2,
      `${JSON.stringify(text)} isn't a valid name: ${parsed.error.issues[0]?.message ?? ''}`,
    )
  return parsed.data
}

/**
 * The kinds of resource that `drover describe` supports, each with a function that fetches and renders it.
 */
const KINDS = {
  host: async (io: Io, name: string) => {
    const host = await io.client().call('host.read', { params: { name } })
    const text = async (): Promise<string> =>
      describeHost(host, { now: io.now(), checks: await readChecks(io, name, {}) })
    return { found: host, text }
  },
  cluster: async (io: Io, name: string) => {
    const cluster = await io.client().call('cluster.read', { params: { name } })
    return { found: cluster, text: () => clusterText(io, cluster) }
  },
  plan: async (io: Io, id: string, { steps }: PlanDetail) => {
    const forecast = await io.client().call('forecast.read', { params: { id } })
    return { found: forecast, text: () => planText(forecast, { columns: io.columns, steps }) }
  },
  run: async (io: Io, id: string, { steps }: PlanDetail) => {
    const run = await readRun(io.client(), id)
    const text = async (): Promise<string> => {
      const forecast = await io.client().call('forecast.read', { params: { id: run.forecast } })
      return describeRun(run, forecast, { now: io.now(), columns: io.columns, steps: steps === true })
    }
    return { found: run, text }
  },
} as const

const clusterText = async (io: Io, cluster: Cluster): Promise<string> => {
  const view = { now: io.now(), columns: io.columns }
  const why = groupAlike(cluster.why, (said) => ({ said, on: [String(said.args['host'] ?? '')] }))
  return [
    statusText(cluster, await readRunOf(io.client(), cluster), view),
    etcdText(cluster, io.now()),
    whatIfText(cluster, io.columns),
    schedulesText(cluster.schedules, io.now()),
    cleanText(`\nWhy\n${why.map((group) => `  ${renderAlike(group)}\n`).join('')}`),
    cleanText(`\nSpec\n${stringify(cluster.spec).replaceAll(/^(?=.)/gm, '  ')}`),
  ].join('')
}

/** `drover describe host|cluster|plan|run NAME` */
export const describe: CliCommand = (program, io) => {
  program
    .command('describe')
    .description('show everything Drover knows about a host, cluster, plan or run, and how old each fact is')
    .addArgument(new Argument('<what>', 'host, cluster, plan or run').choices(Object.keys(KINDS)))
    .argument('<name>', 'name of the host or cluster, or ID of the plan or run', nameArgument)
    .option(...STEPS_OPTION)
    .addOption(
      new Option('-o, --output <form>', 'output format').choices(['text', 'json', 'yaml']).default('text'),
    )
    .action(async (what: keyof typeof KINDS, name: string, options: PlanDetail & { output: string }) => {
      const { found, text } = await KINDS[what](io, name, options)
      if (options.output === 'json') io.out(jsonText(found))
      else if (options.output === 'yaml') io.out(yamlText(found))
      else io.out(await text())
    })
}
