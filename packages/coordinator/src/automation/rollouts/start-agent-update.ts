import { createMessage, DroverError, type HostId } from '@drover/protocol'
import {
  type AgentUpdateBody,
  isUpdatable,
  releaseIdOf,
  type SignedRelease,
} from '@drover/protocol/agent-update'
import type { StrategyRequest } from '@drover/protocol/rollouts'
import {
  activeHostIds,
  newestKeyOf,
  plainStateOf,
  readHostUpdateStatuses,
} from '../../hosts/agent-updates/host-states.ts'
import { manifestOf, signatureFault } from '../../hosts/agent-updates/releases.ts'
import { changeAgentUpdates } from '../../hosts/agent-updates/settings.ts'
import type { Context } from '../../fleet/context.ts'
import { cancelled, mayStillStart } from '../../core/rollouts/control.ts'
import { isWaitingForTurn, mapItems, type Rollout } from '../../core/rollouts/rollout.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { readRollout } from '../../store/rollouts.ts'
import { createRollout, type ItemRequest } from './create-rollout.ts'
import { outdatedHostsOf, targetOf, type UpdateParams } from './kinds/agent-update.ts'
import { updateRollout } from './save-rollout.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import type { SettingValue } from '../../store/setting-table.ts'
import { createRekeyer } from '../../hosts/agent-updates/rekey-hosts.ts'
import type { Task } from '../../fleet/task.ts'

/** Hosts that are in no cluster form items of this size, so that they have waves too. */
const UNASSIGNED_PER_ITEM = 50

const openUpdates = ({ rollouts }: FleetState): readonly Rollout[] =>
  [...rollouts.values()].filter(({ kind, state }) => kind === 'agent-update' && state !== 'cancelled')

const itemsOf = (state: FleetState, ids: readonly HostId[]): readonly ItemRequest[] =>
  [...Map.groupBy(ids, (id) => clusterOfHost(state, id)?.name ?? null)].flatMap(
    ([cluster, hosts]): readonly ItemRequest[] =>
      cluster === null
        ? [...Map.groupBy(hosts, (_, at) => Math.floor(at / UNASSIGNED_PER_ITEM) + 1)].map(
            ([number, some]) => ({
              name: `unassigned/${String(number)}`,
              hosts: some,
            }),
          )
        : [{ cluster, hosts }],
  )

const versionOf = (signed: SignedRelease): string => manifestOf(signed)?.releases[0]?.version ?? ''

type StartRequest = {
  readonly hosts: readonly HostId[]
  readonly by: string
  readonly strategy?: StrategyRequest | undefined
}

const startRollout = (
  context: Context,
  params: UpdateParams,
  { hosts, by, strategy }: StartRequest,
): Promise<Rollout> =>
  createRollout(context, {
    kind: 'agent-update',
    title: `update Drover agents to ${versionOf(params.signed)}`,
    adminOnly: 'update Drover agents',
    params,
    items: itemsOf(context.state, hosts),
    strategy,
    by,
  })

const assertCanStart = (
  context: Context,
  { signed, hosts = [] }: AgentUpdateBody,
  { rotations }: SettingValue<'agent-updates'>,
): void => {
  const fault = signatureFault(context, signed)
  if (fault !== null) throw fault
  if (newestKeyOf(signed.key, rotations) !== signed.key)
    throw new DroverError(
      'update.signature',
      `the release key ${signed.key} has been rotated: use its successor`,
    )
  const unknown = hosts.find((id) => !context.state.hosts.has(id))
  if (unknown !== undefined) throw new DroverError('resource.unknown', `there is no host ${unknown}`)
  // A rollout that only catches up with returning hosts may do so for weeks.
  const other = openUpdates(context.state).find(
    ({ state, postponedAt }) => (state === 'running' && postponedAt === null) || state === 'paused',
  )
  if (other !== undefined)
    throw new DroverError(
      'resource.conflict',
      `rollout ${other.id} is already updating Drover agents, and is ${other.state}: see drover rollout status ${other.id}, or end it with drover rollout cancel ${other.id}`,
    )
}

/**
 * Skips each waiting item of an earlier rollout if the newer rollout covers all its outdated hosts, so that
 * each host is tried only once.
 */
const takeOverItems = async (context: Context, newer: Rollout, params: UpdateParams): Promise<void> => {
  const { state } = context
  const target = targetOf(context, params)
  const taken = new Set(newer.items.flatMap(({ hosts }) => hosts))
  const message = createMessage('agent-update.newer-rollout', { other: newer.id })
  for (const { id } of openUpdates(state).filter((one) => one.id !== newer.id))
    await updateRollout(context, id, (older) =>
      mapItems(older, (item) =>
        isWaitingForTurn(item) && outdatedHostsOf(state, item, target).every((host) => taken.has(host))
          ? { ...item, state: 'skipped', message, endedAt: context.now() }
          : item,
      ),
    )
}

/**
 * Stores a signature and starts a rollout of the release, cancelling any stopped agent update. The rollout
 * includes only the hosts that can update themselves. Returns null if there are none.
 */
export const startAgentUpdate = async (
  context: Context,
  body: AgentUpdateBody,
  by: string,
): Promise<Rollout | null> => {
  const { signed, strategy } = body
  const settings = await readSettingOrDefault(context.db, 'agent-updates')
  assertCanStart(context, body, settings)
  const params = { signed, rotations: settings.rotations }
  const ids = [...new Set(body.hosts ?? activeHostIds(context.state))]
  const statuses = await readHostUpdateStatuses(context, ids, targetOf(context, params))
  const hosts = statuses.filter(isUpdatable).map(({ host }) => host.id)
  const stopped = openUpdates(context.state).filter(({ state }) => state === 'stopped')
  const rollout = hosts.length === 0 ? null : await startRollout(context, params, { hosts, by, strategy })
  for (const { id } of stopped)
    await updateRollout(context, id, (old) => cancelled(old, { by, now: context.now() }))
  if (rollout !== null) await takeOverItems(context, rollout, params)
  const { releases = [], expiresAt = 0 } = manifestOf(signed) ?? {}
  const args = {
    who: by,
    release: releases.map(releaseIdOf).join(', '),
    until: new Date(expiresAt).toISOString().slice(0, 10),
  }
  await changeAgentUpdates(
    context,
    () => ({ signed, rollout: rollout?.id ?? null }),
    createMessage('agent-update.signed', args),
  )
  return rollout
}

/** Returns why the policy may start no rollout, or null. */
export const policyHoldOf = async (
  context: Context,
  settings: SettingValue<'agent-updates'>,
): Promise<string | null> => {
  const again = 'run drover upgrade agents'
  if (settings.signed === null) return `no release is signed yet: ${again}`
  const fault = signatureFault(context, settings.signed)
  if (fault !== null) return `${fault.message}: ${again}`
  if (newestKeyOf(settings.signed.key, settings.rotations) !== settings.signed.key)
    return `the release key has been rotated since the last signature: ${again}`
  const open = openUpdates(context.state).find(({ state }) => state !== 'postponed')
  if (open !== undefined) return `rollout ${open.id} is ${open.state}: see drover rollout status ${open.id}`
  const last = settings.rollout === null ? null : await readRollout(context.db, settings.rollout)
  return last?.state === 'cancelled' ? `rollout ${settings.rollout ?? ''} was cancelled: ${again}` : null
}

/**
 * Starts a rollout of the signed release for the connected hosts that lack it, except hosts on which that
 * update has already failed.
 */
const applyUpdatePolicy = async (context: Context): Promise<void> => {
  const { state } = context
  const settings = await readSettingOrDefault(context.db, 'agent-updates')
  if (settings.policy !== 'auto' || settings.signed === null) return
  const params = { signed: settings.signed, rotations: settings.rotations }
  const target = targetOf(context, params)
  const waiting = new Set(
    openUpdates(state).flatMap(({ items }) => items.filter(mayStillStart).flatMap(({ hosts }) => hosts)),
  )
  const outdated = [...state.hosts.values()]
    .filter((host) => !waiting.has(host.id) && plainStateOf(state, host, target) === 'ready')
    .map(({ id }) => id)
  const hosts = (await readHostUpdateStatuses(context, outdated, target)).flatMap((one) =>
    one.state === 'ready' ? [one.host.id] : [],
  )
  if (hosts.length === 0 || (await policyHoldOf(context, settings)) !== null) return
  const { id } = await startRollout(context, params, { hosts, by: 'policy for agent updates' })
  await changeAgentUpdates(context, () => ({ rollout: id }))
}

export const createAgentUpdateTasks = (): readonly Task[] => [
  {
    name: 'update-agents',
    summary: 'With the policy auto, rolls the signed Drover agent out to the hosts that lack it',
    everyMs: 10_000,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: applyUpdatePolicy,
  },
  {
    name: 'rotate-release-key',
    summary: 'Passes a rotation of the release key on to the hosts',
    everyMs: 5_000,
    heldAfterRestore: true,
    heldWhenSuperseded: true,
    run: createRekeyer(),
  },
]
