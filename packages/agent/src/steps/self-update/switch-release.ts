import { DroverError, tryParseJson } from '@drover/protocol'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { CURRENT_RELEASE_LINK } from '../../host/read/agent-release.ts'

const UNIT_FILE = `${AGENT_LAYOUT.unit}.service`
const UNIT_PATH = absolutePath(`/etc/systemd/system/${UNIT_FILE}`)
const STATUS = absolutePath(AGENT_LAYOUT.status)
const POLL_MS = 500
/** A release that connects and then crashes mustn't count, so the connection has to last for five seconds. */
const STABLE_POLLS = 10
const MAX_RESTARTS = 3

export const releaseFolderOf = (id: string): AbsolutePath => absolutePath(`${AGENT_LAYOUT.releases}/${id}`)

/**
 * Makes a release the current one, and restarts the Drover agent. The status file is removed while no agent
 * runs, so whatever it says afterwards comes from this release.
 */
export const switchRelease = async (host: HostWriter, id: string): Promise<void> => {
  const unit = await host.files.text(joinPath(releaseFolderOf(id), UNIT_FILE))
  if (unit === null) throw new DroverError('update.failed', `${releaseFolderOf(id)} has no ${UNIT_FILE}`)
  // This fails if systemd has refused the unit file of a new release, which then isn't running either.
  await host.units.stop(AGENT_LAYOUT.unit).catch(async (error: unknown) => {
    if ((await host.units.state(AGENT_LAYOUT.unit)).active === 'active') throw error
  })
  await host.files.remove(STATUS)
  await host.files.symlink(`releases/${id}`, CURRENT_RELEASE_LINK)
  // On a full disk, a needless write would fail and leave the Drover agent stopped.
  if ((await host.files.text(UNIT_PATH)) !== unit) await host.files.write(UNIT_PATH, unit, 0o644)
  await host.units.reload()
  await host.units.start(AGENT_LAYOUT.unit)
}

const StatusSchema = z.object({ state: z.string(), message: z.string() })

const readStatus = async (host: HostReader): Promise<z.infer<typeof StatusSchema>> =>
  StatusSchema.safeParse(tryParseJson((await host.files.text(STATUS)) ?? '')).data ?? {
    state: 'starting',
    message: 'it has reported nothing',
  }

/**
 * Waits for the Drover agent to complete a handshake, which the coordinator signs, and to stay connected.
 * Returns null on success, and otherwise a description of the failure.
 */
export const awaitConnection = async (host: HostReader, seconds: number): Promise<string | null> => {
  let stable = 0
  let invocation = ''
  let message = ''
  for (let polls = 0; polls * POLL_MS < seconds * 1000; polls += 1) {
    const unit = await host.units.state(AGENT_LAYOUT.unit)
    const status = await readStatus(host)
    if (unit.restarts >= MAX_RESTARTS || unit.active === 'failed') return 'crashed'
    const isConnected = status.state === 'enrolled' && unit.active === 'active'
    stable = isConnected && unit.invocation === invocation ? stable + 1 : 0
    if (stable >= STABLE_POLLS) return null
    invocation = unit.invocation
    message = status.message
    await host.pause(POLL_MS)
  }
  return `didn't connect within ${String(seconds)} s (${message})`
}
