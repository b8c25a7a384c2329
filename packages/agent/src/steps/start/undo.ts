import { DroverError, type Json, k3sUnitOf } from '@drover/protocol'
import * as z from 'zod'
import { parseK3sStartRecord } from '../../core/k3s/install/markers.ts'
import type { UndoReport } from '../../core/step-machine.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { hasServerToJoin, HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { readPinnedCaHash } from '../../host/read/tokens.ts'
import { isUnitRunning } from '../../host/units.ts'
import { pinTokens } from '../k3s/token-list.ts'
import { rollBackChange } from './roll-back.ts'
import type { StepContext } from '../shared/step.ts'

type Context = StepContext<'k3s.start'>

const NotesSchema = z.strictObject({
  pinned: z.string().nullable().optional(),
  active: z.boolean(),
  enabled: z.boolean(),
  started: z.string().nullable(),
})
type StartNotes = z.infer<typeof NotesSchema>

/** Records the state of the unit, and what k3s was last started with. */
export const noteK3sStart = async (host: HostReader, { params: { role } }: Context): Promise<Json> => {
  const unit = await host.units.state(k3sUnitOf(role))
  return {
    pinned: await readPinnedCaHash(host, role),
    active: isUnitRunning(unit),
    enabled: unit.enabled,
    started: await host.files.text(HOST_PATHS.started),
  }
}

/**
 * True if this joining server may already be an etcd voter, even if its etcd doesn't respond. Stopping it
 * could cost the others their quorum, so it is left running. The member directory only exists once etcd has
 * admitted it.
 */
const mayVote = async (host: HostReader, { params }: Context): Promise<boolean> =>
  params.role === 'server' && (await host.files.has(DATASTORE_PATHS.member)) && (await hasServerToJoin(host))

const MAX_UNDO_POLLS = 60

/**
 * Renewing certificates stops k3s instead of restarting it, so undo has to start it again. Waits up to a
 * minute for it.
 */
const startAgain = async (host: HostWriter, name: string, started: string): Promise<void> => {
  await host.files.write(HOST_PATHS.started, started, 0o644)
  await host.units.start(name)
  await poll(
    host,
    { intervalMs: 1000, retries: MAX_UNDO_POLLS },
    async () => (await host.units.state(name)).active === 'active',
  )
}

const restoreStartRecord = async (
  host: HostWriter,
  { params: { role, certificates } }: Context,
  { started, active }: StartNotes,
): Promise<void> => {
  if (started === null) await host.files.remove(HOST_PATHS.started)
  else if (!active) await host.files.write(HOST_PATHS.started, started, 0o644)
  else if (certificates !== undefined) await startAgain(host, k3sUnitOf(role), started)
}

const restoreUnitState = async (host: HostWriter, context: Context, before: StartNotes): Promise<void> => {
  const name = k3sUnitOf(context.params.role)
  if (!before.active && (await mayVote(host, context)))
    throw new DroverError(
      'k3s.start',
      'k3s is left running: its etcd member may be a voter, and stopping it could cost the quorum',
    )
  if (!before.active) await host.units.stop(name)
  if (!before.active && before.pinned !== undefined) await pinTokens(host, context.params.role, before.pinned)
  if (!before.enabled && (await host.units.state(name)).enabled) await host.units.disable(name)
  await restoreStartRecord(host, context, before)
}

/**
 * Rolls back the change if k3s was running before and didn't come up again. After any other failure, such as
 * a failed join, only the unit's earlier state is restored.
 */
export const undoK3sStart = async (
  host: HostWriter,
  context: Context,
  notes: Json,
): Promise<UndoReport | null> => {
  const before = NotesSchema.parse(notes)
  const wasWorking = before.active && (await host.files.has(HOST_PATHS.wasActive))
  const started = wasWorking ? parseK3sStartRecord(before.started ?? '') : null
  const report = started === null ? null : await rollBackChange(host, context, started)
  if (report === null) await restoreUnitState(host, context, before)
  return report
}
