import process from 'node:process'
import { DroverError, type StepParams } from '@drover/protocol'
import {
  AGENT_LAYOUT,
  type AgentRelease,
  compareVersions,
  releaseIdOf,
  versionOfReleaseId,
} from '@drover/protocol/agent-update'
import { followKeyRotations, openSignedRelease } from '@drover/protocol/node'
import type { HostReader } from '../../host/host.ts'
import { joinPath } from '../../host/path.ts'
import { readReleaseKey } from '../../host/read/agent-release.ts'
import { releaseFolderOf } from './switch-release.ts'

type Params = StepParams<'agent.update'>

/** The signed release for this host's architecture. */
export type Target = AgentRelease & {
  readonly id: string
  readonly signedAt: number
  readonly expiresAt: number
}

/** Throws unless the release's signature is valid. `assertInstallable` checks which key made the signature. */
export const targetOf = ({ signed }: Params): Target => {
  const manifest = openSignedRelease(signed)
  if (manifest === null) throw new DroverError('update.signature', "the release's signature isn't valid")
  const arch = process.arch === 'x64' ? 'amd64' : process.arch
  const release = manifest.releases.find((one) => one.arch === arch)
  if (release === undefined)
    throw new DroverError('update.release', `the signed release isn't for this host's architecture, ${arch}`)
  return { ...release, id: releaseIdOf(release), signedAt: manifest.signedAt, expiresAt: manifest.expiresAt }
}

const assertPinnedKey = async (host: HostReader, { signed, rotations }: Params): Promise<void> => {
  const pinned = await readReleaseKey(host)
  if (pinned === null)
    throw new DroverError('update.signature', `no release key is pinned in ${AGENT_LAYOUT.releaseKey}`)
  if (followKeyRotations(pinned, rotations) !== signed.key)
    throw new DroverError('update.signature', `the release isn't signed with the pinned key ${pinned}`)
}

/** Builds of one version have no order of their own, so the one that was signed later counts as newer. */
const isOlder = async (host: HostReader, target: Target, current: string): Promise<boolean> => {
  const order = compareVersions(target.version, versionOfReleaseId(current))
  if (order !== 0) return order < 0
  const signedAt = await host.files.text(joinPath(releaseFolderOf(current), AGENT_LAYOUT.signedAt))
  return target.signedAt <= Number(signedAt)
}

/** Throws unless the pinned key has signed the release, and it is neither expired nor older than `current`. */
export const assertInstallable = async (
  host: HostReader,
  params: Params,
  { current, now }: { readonly current: string; readonly now: number },
): Promise<void> => {
  const target = targetOf(params)
  await assertPinnedKey(host, params)
  if (now >= target.expiresAt) {
    const expiry = new Date(target.expiresAt).toISOString()
    const time = new Date(now).toISOString()
    throw new DroverError(
      'update.expired',
      `the signature expired at ${expiry}, and the time here is ${time}`,
    )
  }
  if (await isOlder(host, target, current))
    throw new DroverError('update.release', `${target.id} is older than the installed release ${current}`)
}
