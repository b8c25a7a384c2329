import { DroverError, k3sUnitOf } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { HOST_PATHS, unitFileOf } from '../../host/read/k3s-markers.ts'
import { isUnitStopped } from '../../host/units.ts'
import { matchClaim, matchClaimOrEarlier } from '../preconditions/claim.ts'
import { writeClaim } from '../restore/server-state.ts'
import { stopContainers, stopTemporaryContainerd } from '../restore/stop-containers.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'k3s.stop-pods'>

const UNIT = k3sUnitOf('agent')
const MAX_UNDO_POLLS = 60

const NotesSchema = z.strictObject({ active: z.boolean(), enabled: z.boolean(), claim: z.string() })

const check = async (host: HostReader, { params }: Context): Promise<StepCheckResult> => {
  const claim = await matchClaimOrEarlier(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (await host.files.has(unitFileOf('server'))) return blocked('order.claim', 'this host is a server')
  return {
    is: claim.incarnation === params.incarnation ? 'satisfied' : 'needed',
    message: `this host has generation ${String(claim.incarnation)} of the cluster data`,
  }
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const unit = await host.units.state(UNIT)
  context.reportProgress('stopping k3s')
  // After a power cut, it could otherwise connect to a server that still runs the old cluster.
  if (unit.enabled) await host.units.disable(UNIT)
  if (!isUnitStopped(unit)) await host.units.stop(UNIT)
  await stopContainers(host, context)
  const { cluster, incarnation, seed } = context.params
  await writeClaim(host, { cluster, incarnation, seed })
  return null
}

const undo: StepModule<'k3s.stop-pods'>['undo'] = async (host, _context, notes) => {
  const before = NotesSchema.parse(notes)
  await stopTemporaryContainerd(host)
  if ((await host.files.text(HOST_PATHS.claim)) !== before.claim)
    await host.files.write(HOST_PATHS.claim, before.claim, 0o644)
  const unit = await host.units.state(UNIT)
  if (before.enabled && !unit.enabled) await host.units.enable(UNIT)
  if (!before.active || !isUnitStopped(unit)) return
  await host.units.start(UNIT)
  await poll(
    host,
    { intervalMs: 1000, retries: MAX_UNDO_POLLS },
    async () => (await host.units.state(UNIT)).active === 'active',
  )
}

/** After a restore, stops a k3s agent and its containers. They stay stopped until a later step starts k3s. */
export const k3sStopPodsStep: StepModule<'k3s.stop-pods'> = {
  check,
  note: async (host) => {
    const unit = await host.units.state(UNIT)
    const claim = (await host.files.text(HOST_PATHS.claim)) ?? ''
    return { active: !isUnitStopped(unit), enabled: unit.enabled, claim }
  },
  apply,
  verify: async (host, { params }) => {
    if (typeof (await matchClaim(host, params)) !== 'string') return {}
    throw new DroverError('order.claim', "this host hasn't recorded that it belongs to the restored cluster")
  },
  undo,
}
