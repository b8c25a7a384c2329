import { DroverError, FALLBACK_ROUTE, type HostFacts } from '@drover/protocol'
import * as z from 'zod'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import {
  defaultRouteState,
  findConflictingRoute,
  isDummyDefaultRoute,
  renderRouteUnit,
} from '../../core/linux/default-route.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { readRoutes, ROUTE_UNIT_FILE } from '../../host/read/network.ts'
import { poll } from '../../host/poll.ts'
import { restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

type Context = StepContext<'route.keep'>

const POLL_INTERVAL_MS = 100

/** Returns a message if a unit or route that Drover didn't create conflicts with its own, otherwise null. */
const findConflict = async (host: HostReader): Promise<string | null> => {
  const text = await host.files.text(ROUTE_UNIT_FILE)
  if (text !== null && !hasDroverHeader(text)) return `${FALLBACK_ROUTE.unitFile} wasn't written by Drover`
  const route = findConflictingRoute(await readRoutes(host))
  return route === null
    ? null
    : `the addresses of ${FALLBACK_ROUTE.address} are already in use here: ${route}`
}

const isPersisted = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const unit = await host.units.state(FALLBACK_ROUTE.unit)
  return unit.enabled && !unit.stale && (await host.files.text(ROUTE_UNIT_FILE)) === renderRouteUnit(params)
}

/** With `always`, only Drover's dummy default route counts, and a real default route is ignored. */
const readRouteState = async (host: HostReader, { params }: Context): Promise<HostFacts['route']> => {
  const routes = await readRoutes(host)
  return defaultRouteState(params.always === true ? routes.filter(isDummyDefaultRoute) : routes)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const state = await readRouteState(host, context)
  if (state === 'real') return { is: 'satisfied', message: 'this host has a default route of its own' }
  const message = await findConflict(host)
  if (message !== null) return blocked('route.taken', message)
  if (state === 'none') return { is: 'needed', message: 'there is no default route in /proc/net/route' }
  return (await isPersisted(host, context))
    ? { is: 'satisfied', message: "Drover's routes are in place, now and at every boot" }
    : { is: 'partial', message: "Drover's routes are in place, but their service isn't set up as ordered" }
}

const NotesSchema = z.strictObject({ active: z.boolean(), enabled: z.boolean(), aside: SavedFilesSchema })

const note: StepModule<'route.keep'>['note'] = async (host, { order }) => {
  const { active, enabled } = await host.units.state(FALLBACK_ROUTE.unit)
  return {
    active: active === 'active',
    enabled,
    aside: await saveFiles(host, order, [ROUTE_UNIT_FILE]),
  }
}

/** Waits until the route unit has succeeded or failed. */
const awaitUnit = async (host: HostReader, context: Context): Promise<void> => {
  await poll(host, { intervalMs: POLL_INTERVAL_MS, signal: context.signal }, async () => {
    const { active } = await host.units.state(FALLBACK_ROUTE.unit)
    const state = await readRouteState(host, context)
    return active === 'failed' || state === 'real' || (state === 'ours' && active === 'active')
  })
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  await host.files.write(ROUTE_UNIT_FILE, renderRouteUnit(context.params), 0o644)
  await host.units.reload()
  await host.units.enable(FALLBACK_ROUTE.unit)
  const { active } = await host.units.state(FALLBACK_ROUTE.unit)
  await host.units[active === 'active' ? 'restart' : 'start'](FALLBACK_ROUTE.unit)
  await awaitUnit(host, context)
  return null
}

const verify: StepModule<'route.keep'>['verify'] = async (host, context) => {
  const route = await readRouteState(host, context)
  if (route === 'none') {
    const { lines } = await host.units.log(FALLBACK_ROUTE.unit, '')
    throw new DroverError('step.tool', "the route didn't come up", { evidence: lines.slice(-20).join('\n') })
  }
  if (route === 'ours' && !(await isPersisted(host, context)))
    throw new DroverError('step.tool', `${FALLBACK_ROUTE.unitFile} isn't what Drover wrote, or isn't enabled`)
  return { route }
}

const undo = async (host: HostWriter, _context: Context, notes: unknown): Promise<void> => {
  const { active, enabled, aside } = NotesSchema.parse(notes)
  const unit = await host.units.state(FALLBACK_ROUTE.unit)
  if (unit.load === 'loaded') {
    await host.units.stop(FALLBACK_ROUTE.unit)
    if (unit.enabled && !enabled) await host.units.disable(FALLBACK_ROUTE.unit)
  }
  await restoreFiles(host, aside)
  await host.units.reload()
  if (active) await host.units.start(FALLBACK_ROUTE.unit)
  else if ((await readRoutes(host)).some(isDummyDefaultRoute))
    await host.tools.change('ip', ['link', 'delete', 'dev', FALLBACK_ROUTE.link])
}

/** Adds a default route to a host that has none, and installs a systemd unit that recreates it at each boot. */
export const routeKeepStep: StepModule<'route.keep'> = {
  check,
  note,
  apply,
  verify,
  undo,
}
