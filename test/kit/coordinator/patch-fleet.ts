import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { ClusterResponseSchema, formatMessage } from '@drover/protocol'
import type { AutoPatchStatus } from '@drover/protocol/maintenance'
import { callApi } from './call-api.ts'
import { ManyClusters } from './many-clusters.ts'
import { restoreDatabaseBackup } from './restore-backup.ts'
import type { ScriptedHost } from './scripted-host-types.ts'
import { afterAll, afterEach, beforeAll, expect } from 'vitest'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { CHECK_RELEASES_TASK } from '../../../packages/coordinator/src/hosts/releases/check-releases.ts'
import { writeArtifact } from '../../../packages/coordinator/src/store/artifacts.ts'
import { createReleaseChannels } from '../../../packages/coordinator/src/system/releases/release-channels.ts'
import { createReleaseChecksums } from '../../../packages/coordinator/src/system/releases/release-checksums.ts'
import { AUTO_PATCH_TASK } from '../../../packages/coordinator/src/automation/policies/tasks.ts'

export const OLD = 'v1.36.2+k3s2'
export const NEW = 'v1.36.3+k3s1'
export const NEWER = 'v1.36.3+k3s2'
export const MINUTE = 60_000
export const HOUR = 3_600_000
export const DAY = 86_400_000

export const binaryOf = (version: string): string => `k3s ${version}\n`.repeat(10_000)
export const hashOf = (version: string): string => hash('sha256', binaryOf(version))

/** Each release changes all images but the first. */
const imagesOf = (version: string): string =>
  ['mirrored-pause:3.6', 'mirrored-coredns-coredns:TAG', 'mirrored-library-traefik:TAG', 'klipper-helm:TAG']
    .map((image) => `docker.io/rancher/${image.replace('TAG', version.slice(0, 7))}\n`)
    .join('')

/** The channel redirects to an answer that starts with a slash, and returns any other as its body. */
export const upstream = {
  answer: OLD,
  asked: 0,
  base: '',
  /** The requests for a binary, which the test answers. */
  downloads: [] as ServerResponse[],
}
const server = createServer(({ url = '' }, response) => {
  const [, first = '', name] = decodeURIComponent(url).split('/')
  if (name?.startsWith('sha256sum'))
    return void response.end(`${hashOf(first)}  k3s\n${hashOf(`${first} arm64`)}  k3s-arm64\n`)
  if (name === 'k3s-images.txt') return void response.end(imagesOf(first))
  if (name === 'k3s' || name === 'k3s-arm64') return void upstream.downloads.push(response)
  if (first !== 'channels') return void response.end('<html>Log in</html>')
  upstream.asked += 1
  if (upstream.answer.startsWith('/')) response.writeHead(302, { location: upstream.answer }).end()
  else response.end(upstream.answer)
})

export const fixture = {} as { fleet: ManyClusters; opensAt: number }

/** Serves a mock channel during a test file, and removes each test's clusters. */
export const usePatchFleet = (): void => {
  beforeAll(async () => {
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
    upstream.base = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`
  })
  afterAll(() => {
    server.closeAllConnections()
    server.close()
  })
  afterEach(() => fixture.fleet.coordinator.remove())
}

export const context = (): ManyClusters['coordinator']['context'] => fixture.fleet.coordinator.context
export const useUpstream = (): void =>
  void Object.assign(context(), {
    channels: createReleaseChannels({ base: `${upstream.base}/channels` }),
    releases: createReleaseChecksums({ base: upstream.base }),
  })

type SpecOptions = {
  readonly version?: string
  readonly autoPatch?: string
  readonly more?: string
  readonly hoursLater?: number
}

export const dailyWindow = (hoursLater = 0): string =>
  [0, HOUR]
    .map((ms) => new Date(fixture.opensAt + hoursLater * HOUR + ms).toISOString().slice(11, 16))
    .join('-')

export const writeSpecs = ({
  version = OLD,
  autoPatch = '{ after: 2d }',
  more = '',
  hoursLater = 0,
}: SpecOptions): void => {
  for (const { name } of fixture.fleet.sites)
    fixture.fleet.write(
      `${name}.yaml`,
      `# mine\ncluster: ${name}\nk3s: { version: ${version} }\nservers: { names: [${name}-host] }\nsnapshots: false
upgrade: { window: '${dailyWindow(hoursLater)}', autoPatch: ${autoPatch} }\n${more}`,
    )
}

export const drover = async (line: string): Promise<string> => {
  const { out, err } = await fixture.fleet.cli(line.split(' '))
  return `${out}${err}`.replaceAll(/\s+/g, ' ')
}
export const settle = async (): Promise<void> => {
  for (let steps = 0; steps < 10; steps += 1) await fixture.fleet.step(2_000)
}
export const apply = async (options: SpecOptions = {}, name = 'edge-1'): Promise<string> => {
  writeSpecs(options)
  const printed = await drover(`apply -f ${fixture.fleet.folder}/${name}.yaml --yes`)
  await settle()
  return printed
}

/** Lets time pass, and runs both tasks. */
export const tick = async (ms: number): Promise<void> => {
  await fixture.fleet.step(ms)
  await runTask(context(), CHECK_RELEASES_TASK)
  await runTask(context(), AUTO_PATCH_TASK)
}
export const tickInWindow = (day: number): Promise<void> =>
  tick(fixture.opensAt + day * DAY + MINUTE - context().now())

export const importRelease = (version: string, sha256 = hashOf(version)): Promise<void> => {
  writeFileSync(join(context().dataDir.artifacts, sha256), 'k')
  return writeArtifact(context().db, {
    kind: 'k3s',
    name: 'k3s',
    version,
    arch: 'amd64',
    sha256,
    size: 1,
    addedAt: 0,
  })
}

export const enrol = async (count: number): Promise<void> => {
  fixture.fleet = await ManyClusters.enrol(count)
  fixture.opensAt = Math.ceil(context().now() / MINUTE) * MINUTE + 2 * HOUR
  Object.assign(upstream, { answer: OLD, downloads: [] })
  useUpstream()
  await importRelease(OLD)
}

/** Creates clusters whose daily window first opens two hours later. The channel then gets a new release. */
export const create = async (count = 1, options: SpecOptions = {}): Promise<void> => {
  await enrol(count)
  writeSpecs(options)
  expect(await fixture.fleet.apply('--canary', '0', '--wave-size', '100%', '--wait')).toMatchObject({
    code: 0,
  })
  Object.assign(upstream, { answer: `/tag/${NEW}`, asked: 0 })
  await tick(5 * MINUTE)
}

type PatchStatus = Partial<AutoPatchStatus> & { readonly level: string | undefined; readonly text: string }

export const statusOf = async (name = 'edge-1'): Promise<PatchStatus> => {
  const { coordinator, admin: token } = fixture.fleet
  const { json } = await callApi(coordinator, `GET /api/v1/clusters/${name}`, { token })
  const { autoPatch, findings } = ClusterResponseSchema.parse(json)
  const level = findings.find(({ said }) => said.code === autoPatch?.message.code)?.level
  return { ...autoPatch, level, text: autoPatch === undefined ? '' : formatMessage(autoPatch.message) }
}
export const approved = (): readonly string[] =>
  [...context().state.clusters.values()].map(({ spec }) => spec.k3s.version)
export const hostOf = (name = 'edge-1'): ScriptedHost => fixture.fleet.site(name).host
export const runs = (): string | undefined => hostOf().facts.k3s?.runs
export const runId = (name = 'edge-1'): string => context().state.runs.get(name)?.id ?? ''
export const failToStart = (name: string): void => {
  hostOf(name).script = ({ kind }) => (kind === 'k3s.start' ? { code: 'k3s.rolled-back' } : null)
}
export const reconnect = async (): Promise<void> => {
  useUpstream()
  // A scripted snapshot names a token that no coordinator has, which blocks plans after a restore.
  for (const { name, host } of fixture.fleet.sites) {
    host.facts = { ...host.facts, snapshots: {} }
    await fixture.fleet.connect(name)
  }
}
export const restore = (backup: string): Promise<void> =>
  restoreDatabaseBackup(fixture.fleet, backup).then(reconnect)
