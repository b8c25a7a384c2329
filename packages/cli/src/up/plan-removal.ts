// Plans the part of a host's retirement that takes it out of its cluster.
import type { ClusterResponse, HostResponse, PlanResponse, RunResponse } from '@drover/protocol'
import { type RoleChange, withRoles } from '@drover/protocol/spec'
import { throwOnPlanErrors, printPlan } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'
import { addressOf } from '../client/urls.ts'
import { specBodyOf } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { fetchCluster, fetchPlan } from '../queries/resources.ts'
import { hasFatalFinding } from '../render/runs/plan-notes.ts'
import { isRunActive } from '../render/runs/run.ts'
import { withSpecChange } from './spec-text.ts'

export type RemovalOptions = { readonly servers?: number; readonly discardClaims?: string[] }

/** `run` is that of an interrupted command, if it is still going. */
export type Removal = {
  readonly cluster: ClusterResponse
  readonly change: Required<RoleChange>
  readonly plan: PlanResponse
  readonly run: RunResponse | null
}

const refusal = (message: string, remedy: string): CliError =>
  new CliError(3, `${message}, so nothing was changed`, { remedy })

/** An even number of servers tolerates no more failures than one fewer, so by default one becomes an agent. */
const chooseRoles = (cluster: ClusterResponse, name: string, wanted?: number): Required<RoleChange> => {
  const { members, spec, apiEndpoint } = cluster
  const servers =
    spec?.servers.names ?? members.filter(({ role }) => role === 'server').map(({ host }) => host)
  // The server that plain kubeconfigs point to stays one.
  const first = members.find(({ ip }) => apiEndpoint !== null && ip === addressOf(apiEndpoint).ip)?.host
  const staying = servers
    .filter((host) => host !== name)
    .toSorted((a, b) => Number(b === first) - Number(a === first))
  if (staying.length === 0)
    throw refusal(
      `${name} is the only server of ${cluster.name}`,
      `To keep the cluster, add servers first: drover up HOST… --name ${cluster.name} --servers 3\nTo delete it with all its data: drover delete cluster ${cluster.name}`,
    )
  const isEven = staying.length % 2 === 0 && servers.includes(name)
  const count = wanted ?? staying.length - Number(isEven)
  const agents = members.filter(({ host, online }) => online && host !== name && !servers.includes(host))
  const all = [...staying, ...agents.map(({ host }) => host)]
  if (all.length < count)
    throw refusal(
      `too few hosts would remain for ${String(count)} servers`,
      `Add one first: drover up HOST --name ${cluster.name}`,
    )
  return {
    servers,
    toServers: all.slice(staying.length, count),
    toAgents: staying.slice(count),
    removed: [name],
  }
}

const removes = ({ findings }: PlanResponse, name: string): boolean =>
  findings.some(({ said }) => said.code === 'finding.leaves' && said.args['host'] === name)

/** Starts from the approved spec, so that no other edit in the user's file is applied. */
const requestPlan = async (
  io: Io,
  { cluster: { name }, change }: Pick<Removal, 'cluster' | 'change'>,
  { discardClaims }: RemovalOptions,
): Promise<PlanResponse | null> => {
  const approved = await io.client().call('cluster.spec', { params: { name } })
  const text = withSpecChange(approved, (spec) => withRoles(spec, change))
  if (text === null) return null
  return io.client().call('cluster.forecast', {
    params: { name },
    // The plan alone would neither wipe the host nor revoke its key, so nobody else is asked to approve it.
    query: { base: approved.revision, dryRun: 'yes' },
    body: { ...specBodyOf(text, approved.files), ...(discardClaims && { discardClaims }) },
  })
}

const findOpenRun = async (io: Io, cluster: string, name: string) => {
  const [run] = await io.client().call('run.list', { query: { cluster, limit: '1' } })
  if (run === undefined || !isRunActive(run)) return null
  const plan = await fetchPlan(io, run.forecast)
  return removes(plan, name) ? { plan, run } : null
}

/** Plans a member's removal and prints that plan. Throws if the host can't leave. */
export const planRemoval = async (
  io: Io,
  { name, online, cluster: owner }: HostResponse & { readonly cluster: string },
  options: RemovalOptions,
): Promise<Removal> => {
  const cluster = await fetchCluster(io, owner)
  const change = chooseRoles(cluster, name, options.servers)
  if (!online)
    throw refusal(
      `${name} is unreachable, and its volumes can't move`,
      `Turn it on, and run the command again. If it's permanently lost, first run: drover replace host ${name}`,
    )
  const open = options.discardClaims === undefined ? await findOpenRun(io, owner, name) : null
  const plan = open?.plan ?? (await requestPlan(io, { cluster, change }, options))
  if (plan === null || !(removes(plan, name) || hasFatalFinding(plan)))
    throw refusal(
      `the spec of ${owner} selects ${name} without naming it`,
      `Change its labels with drover label host NAME KEY=VALUE, or list the other hosts under names. Apply the spec, and run the command again.`,
    )
  printPlan(io, plan)
  printResult(io, { name, plan, run: null })
  throwOnPlanErrors(plan)
  return { cluster, change, plan, run: open?.run ?? null }
}
