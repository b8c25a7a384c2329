import { DroverError, unitFileOf, unitOf } from '@drover/protocol'
import { renderHeld } from '../core/k3s/marks.ts'
import { caOf, wholeToken } from '../core/k3s/token.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { AT, readHeld } from '../host/read/k3s-marks.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { awaitActive } from './pieces/await-active.ts'
import { changeKeys } from './pieces/change-keys.ts'
import { earlierTokens } from './pieces/earlier-tokens.ts'
import { startOnce } from './pieces/start-once.ts'
import { forgetNextCa, rotateCa } from './pieces/rotate-ca.ts'
import { followDatastore, mayFollow, saveToken } from './pieces/token-list.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'k3s.rotate'>

const UNIT = unitOf('server')

const hasIt = async (host: HostReader, { params: { what, to } }: Context): Promise<boolean> =>
  ((await readHeld(host)).held[what] ?? 0) === to

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const claim = await heldClaim(host, context.params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (!(await host.files.has(absolutePath(unitFileOf('server')))))
    return blocked('k3s.start', "this host isn't a server")
  return (await hasIt(host, context))
    ? { is: 'satisfied', said: 'it has the new one' }
    : { is: 'needed', said: 'it has the old one' }
}

const giveToken = async (host: HostWriter, { secrets }: Context): Promise<void> => {
  const ca = caOf((await host.files.text(AT.serverToken)) ?? '')
  await host.files.write(
    AT.serverToken,
    `${wholeToken(secrets['server-token'] ?? '', 'server', ca)}\n`,
    0o600,
  )
}

/** True if the datastore already has the new token, but k3s has since been started with the old one. */
const isAhead = ({ params }: Context, error: unknown): boolean =>
  params.what === 'server-token' &&
  error instanceof DroverError &&
  error.code === 'k3s.token' &&
  /different token/.test(error.evidence)

/** Only new log lines count, because k3s retries every few seconds. */
const awaitUp = async (host: HostWriter, context: Context): Promise<void> => {
  const { cursor } = await host.units.log(UNIT, '')
  const { restarts } = await host.units.state(UNIT)
  await awaitActive(host, context, { role: 'server', cursor, restarts })
}

const MOST_REMEDIES = 3

/**
 * After a power cut during an earlier attempt, k3s may reject several files on this disk in turn. Each
 * failure is repaired and the start retried.
 */
const bringUp = async (host: HostWriter, context: Context, remedies = 0): Promise<void> => {
  try {
    await awaitUp(host, context)
  } catch (error) {
    if (remedies >= MOST_REMEDIES || (!isAhead(context, error) && !mayFollow(error))) throw error
    await host.units.stop(UNIT)
    if (isAhead(context, error)) await giveToken(host, context)
    await followDatastore(host, error)
    await startOnce(host, { role: 'server', order: context.order.id })
    await bringUp(host, context, remedies + 1)
  }
}

/**
 * Switches to the new token, after which k3s starts only with that one. Returns the fingerprints of the
 * earlier tokens.
 */
const replaceToken = async (host: HostWriter, context: Context): Promise<readonly string[]> => {
  const token = context.secrets['server-token'] ?? ''
  const earlier = await earlierTokens(host, token)
  await saveToken(host, token)
  await giveToken(host, context)
  return earlier
}

/**
 * Rotates a credential that the datastore holds for all servers, and installs it on this server for its next
 * start.
 */
export const k3sRotate: StepModule<'k3s.rotate'> = {
  kind: 'k3s.rotate',
  check,
  note: async () => null,
  apply: async (host, context) => {
    const { what, to } = context.params
    await bringUp(host, context)
    const earlier =
      what === 'server-token' ? await replaceToken(host, context) : (await readHeld(host)).earlier
    if (what === 'ca') await rotateCa(host, to)
    if (what === 'encryption-keys') await changeKeys(host, context, to)
    // Written last, because it marks the rotation as complete.
    const { held } = await readHeld(host)
    await host.files.write(
      AT.held,
      renderHeld({ held: { ...held, [what]: to }, earlier: [...earlier] }),
      0o600,
    )
    await forgetNextCa(host)
    return null
  },
  verify: async (host, context) => {
    if (await hasIt(host, context)) return {}
    throw new DroverError('step.tool', `${AT.held} isn't what Drover wrote`)
  },
  undo: 'irreversible',
}
