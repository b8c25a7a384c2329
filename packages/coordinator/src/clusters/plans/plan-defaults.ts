// Asks the hosts what the planner needs to know to choose a spec's defaults.
import { formatNameList, type HostId } from '@drover/protocol'
import type { InspectionParams, InspectionReport, InspectionTopic } from '@drover/protocol/inspections'
import { chooseDefaults, withChoices } from '../../core/planner/defaults/choose-defaults.ts'
import { firewallQuestionsOf } from '../../core/planner/defaults/default-firewall.ts'
import type { Choices, DefaultsInput, DefaultsReports } from '../../core/planner/defaults/defaults-input.ts'
import { DISPLACED_PODS_CHECK } from '../../core/planner/kubelet/check-displaced-pods.ts'
import { resolveConfig } from '../../core/planner/resolve/resolve-config.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { isHostOnline, serverIdsIn } from '../../fleet/state/queries.ts'
import { inspectAnyServer, isApiReady } from '../../hosts/queries/inspect-cluster.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'
import { nodesWithoutHost } from '../hostless-nodes.ts'
import { type PlanRequest, previewInputOf, withNewAddresses } from './resolve-spec.ts'

type Query<T extends InspectionTopic> = { readonly topic: T; readonly params: InspectionParams<T> }

/** Returns the first report of these hosts, or why there is none. */
type Ask = <T extends InspectionTopic>(
  hosts: readonly HostId[],
  query: Query<T>,
) => Promise<InspectionReport<T> | string>

const askHosts = async <T extends InspectionTopic>(
  context: OperationDeps,
  ids: readonly HostId[],
  query: Query<T>,
): Promise<InspectionReport<T> | string> => {
  const online = ids
    .flatMap((id) => context.state.hosts.get(id) ?? [])
    .filter((host) => isHostOnline(context.state, host))
    .toSorted((a, b) => Number(isApiReady(b)) - Number(isApiReady(a)))
  if (online.length === 0) return 'its Drover agent is offline'
  const { report, error } = await inspectAnyServer(context, online, query)
  return error ?? report
}

const readFirewallReports = async (
  ask: Ask,
  input: DefaultsInput,
): Promise<Pick<DefaultsReports, 'served' | 'listeners'>> => {
  const { listeners, needsServedPorts } = firewallQuestionsOf(input)
  const servers = serverIdsIn((input.previous ?? input.resolved).roles)
  const [served, reports] = await Promise.all([
    needsServedPorts ? ask(servers, { topic: 'served-ports', params: {} }) : { ports: [] },
    Promise.all(
      listeners.map(async (id) => [id, await ask([id], { topic: 'listeners', params: {} })] as const),
    ),
  ])
  return { served, listeners: new Map(reports) }
}

/** Says why a memory reserve that is new by default might stop a running pod. */
const findReserveObstacle = async (
  ask: Ask,
  input: DefaultsInput,
  choices: Choices,
): Promise<string | undefined> => {
  const { approved, previous, view } = input
  const spec = withChoices(input.spec, choices)
  const isNew =
    input.spec.reserveMemory === undefined && spec.reserveMemory === true && approved?.reserveMemory !== true
  if (!isNew || approved === undefined || previous === null) return undefined
  const { resolved } = resolveConfig({ ...input, spec })
  const params = DISPLACED_PODS_CHECK.params({
    kind: 'spec',
    spec,
    resolved,
    approved: { spec: approved, resolved: previous },
    view,
  })
  if (params === null) return undefined
  const report = await ask(serverIdsIn(previous.roles), { topic: 'displaced-pods', params })
  if (typeof report === 'string') return `no server has said whether the pods fit beside it: ${report}`
  const pods = report.items.map(({ pod }) => pod)
  return pods.length === 0 ? undefined : `${formatNameList(pods)} wouldn't fit beside it`
}

/**
 * Returns a function that chooses the defaults from the present state. Hosts may report more while a spec is
 * planned, so it can be called again, and then asks only new questions.
 */
export const createDefaultsChooser = (
  context: OperationDeps,
  request: PlanRequest,
): (() => Promise<Choices>) => {
  const answers = new Map<string, Promise<unknown>>()
  const ask: Ask = <T extends InspectionTopic>(hosts: readonly HostId[], query: Query<T>) => {
    const key = JSON.stringify([hosts, query])
    const answer = answers.getOrInsertComputed(key, () => askHosts(context, hosts, query))
    return answer as Promise<InspectionReport<T> | string>
  }
  return async () => {
    const { spec } = withNewAddresses(context, { ...request, followsAddresses: true })
    const preview = {
      ...previewInputOf(context, spec, request.among),
      ...(request.from === undefined ? {} : { operator: unmapIpv4(request.from) }),
      ...(request.isAdoption === true ? { isAdoption: true as const } : {}),
    }
    const input = {
      ...preview,
      resolved: resolveConfig(preview).resolved,
      keepsDefaults: request.keepsDefaults === true,
    }
    const cluster = context.state.clusters.get(spec.cluster)
    const others = cluster === undefined ? [] : nodesWithoutHost(context.state, cluster)
    const otherNodes = others.flatMap(({ name, ready }) => (ready ? name : []))
    const reports = { ...(await readFirewallReports(ask, input)), otherNodes }
    const choices = chooseDefaults(input, reports)
    const reserveObstacle = await findReserveObstacle(ask, input, choices)
    return reserveObstacle === undefined ? choices : chooseDefaults(input, { ...reports, reserveObstacle })
  }
}
