import { Option } from 'commander'
import { stringify } from 'yaml'
import { type ClusterResponse, formatMessageGroup, groupSimilar, type HostResponse } from '@drover/protocol'
import { describeFailureImpact, formatDuration } from '@drover/protocol/summary'
import { sanitizeText } from '../sanitize-text.ts'
import { nounArgument } from '../input/nouns.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { fetchConditions } from '../queries/conditions.ts'
import { renderConditionSection } from '../render/resources/conditions.ts'
import { describeHost } from '../render/resources/describe-host.ts'
import { renderEtcdSection } from '../render/resources/etcd.ts'
import { yamlText } from '../render/text/list-output.ts'
import { fetchCluster, fetchClusterRun, fetchPlan, fetchRun } from '../queries/resources.ts'
import { describeRun } from '../render/runs/describe-run.ts'
import { renderClusterStatus } from '../render/resources/status.ts'
import { describeTemplate } from '../render/resources/templates.ts'
import { type PlanDetailOptions, renderPlan, STEPS_OPTION } from '../actions/execute-plan.ts'
import { nameArgument } from '../input/arguments.ts'
import { printResult } from '../output.ts'
import { renderTable } from '../render/text/columns.ts'
import { renderHostTable } from '../render/text/host-table.ts'
import { formatAge } from '../render/text/units.ts'

/**
 * Renders what would happen to etcd quorum and to kubeconfigs if each host failed now. Large numbers of
 * agents are grouped.
 */
export const renderFailureImpact = (cluster: ClusterResponse, columns = 0): string => {
  const rows = cluster.members.map((member) => [
    member.host,
    member.role,
    describeFailureImpact(cluster, member),
  ])
  const lines = renderHostTable(
    {
      head: ['HOST', 'ROLE', 'WHAT WOULD HAPPEN'],
      rows,
      hosts: rows.length,
      identityColumns: [0],
      isNeverGrouped: ([, role]) => role === 'server',
    },
    Math.max(0, columns - 2),
  )
  return sanitizeText(`\nIf it died\n${lines.map((line) => `  ${line}\n`).join('')}`)
}

/** Renders the servers' schedules with their last and next run times. Empty if there are none. */
export const renderSchedules = (schedules: ClusterResponse['schedules'], now: number): string => {
  if (schedules.length === 0) return ''
  const rows = schedules.map(({ host, name, cron, timeZone, keep, offsetS, lastAt, nextAt }) => [
    host,
    name,
    `${cron} ${timeZone}${offsetS === 0 ? '' : ` + ${formatDuration(offsetS * 1000)}`}`,
    String(keep),
    lastAt === null ? 'not yet' : formatAge(now, lastAt),
    nextAt === null ? 'never' : `in ${formatDuration(nextAt + offsetS * 1000 - now)}`,
  ])
  return sanitizeText(
    `\nSchedules\n${renderTable(['HOST', 'SCHEDULE', 'WHEN', 'KEEPS', 'LAST', 'NEXT'], rows).replaceAll(/^(?=.)/gm, '  ')}`,
  )
}

/** The kinds of resource that `drover describe` supports, each with a function that fetches and renders it. */
const DESCRIBERS_BY_KIND = {
  host: async (io: Io, name: string) => {
    const host = await io.client().call('host.read', { params: { name } })
    return { resource: host, text: () => hostText(io, host) }
  },
  cluster: async (io: Io, name: string) => {
    const cluster = await fetchCluster(io, name)
    return { resource: cluster, text: () => clusterText(io, cluster) }
  },
  template: async (io: Io, name: string) => {
    const template = await io.client().call('template.read', { params: { name } })
    return { resource: template, text: () => describeTemplate(template, io.now()) }
  },
  plan: async (io: Io, id: string, { steps }: PlanDetailOptions) => {
    const plan = await fetchPlan(io, id)
    return { resource: plan, text: () => renderPlan(plan, { columns: io.columns, steps }) }
  },
  run: async (io: Io, id: string, { steps }: PlanDetailOptions) => {
    const run = await fetchRun(io, id)
    const text = async (): Promise<string> => {
      const plan = await fetchPlan(io, run.forecast)
      return describeRun(run, plan, { now: io.now(), columns: io.columns, steps: steps === true })
    }
    return { resource: run, text }
  },
} as const

const hostText = async (io: Io, host: HostResponse): Promise<string> => {
  const view = { now: io.now(), columns: io.columns, host: host.name }
  const report = host.cluster === null ? null : await fetchConditions(io, host.cluster)
  return describeHost(host, {
    now: view.now,
    checks: await io.client().call('host.checks', { params: { name: host.name }, query: {} }),
    conditions: renderConditionSection(report, view),
  })
}

const clusterText = async (io: Io, cluster: ClusterResponse): Promise<string> => {
  const view = { now: io.now(), columns: io.columns }
  const why = groupSimilar(cluster.why, (message) => ({
    said: message,
    on: [String(message.args['host'] ?? '')],
  }))
  return [
    renderClusterStatus(cluster, await fetchClusterRun(io, cluster), view),
    renderConditionSection(await fetchConditions(io, cluster.name), view),
    renderEtcdSection(cluster, io.now()),
    renderFailureImpact(cluster, io.columns),
    renderSchedules(cluster.schedules, io.now()),
    sanitizeText(`\nWhy\n${why.map((group) => `  ${formatMessageGroup(group)}\n`).join('')}`),
    sanitizeText(`\nSpec\n${stringify(cluster.spec).replaceAll(/^(?=.)/gm, '  ')}`),
  ].join('')
}

/** `drover describe host|cluster|template|plan|run NAME` */
export const describe: CliCommand = (command, io) => {
  command
    .description(
      'show everything Drover knows about a host, cluster, template, plan or run, and how old each fact is',
    )
    .addArgument(nounArgument('host, cluster, template, plan or run', Object.keys(DESCRIBERS_BY_KIND)))
    .argument('<name>', 'name of the host, cluster or template, or ID of the plan or run', nameArgument)
    .option(...STEPS_OPTION)
    .addOption(
      new Option('-o, --output <format>', 'output format').choices(['text', 'json', 'yaml']).default('text'),
    )
    .addHelpText('after', '\nExample: drover describe host node-1')
    .action(
      async (
        what: keyof typeof DESCRIBERS_BY_KIND,
        name: string,
        options: PlanDetailOptions & { output: string },
      ) => {
        const { resource, text } = await DESCRIBERS_BY_KIND[what](io, name, options)
        if (options.output === 'json') printResult(io, resource)
        else if (options.output === 'yaml') io.out(yamlText(resource))
        else io.out(await text())
      },
    )
}
