import { mkdirSync, statfsSync, writeFileSync } from 'node:fs'
import { CAPABILITY_FLOOR } from '@drover/protocol'
import { expect, it } from 'vitest'
import { runStateOf } from '../../kit/coordinator/drive.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { updateHostState } from '../../kit/fake-host/host-state.ts'

const site = useVolumeSite()
const { fixture, api, apply, runUntil, volume } = site
const RESTORE = 'POST /api/v1/clusters/home/volumes/restore'
const POD = { node: 'node-1', uid: 'a1' }

const setMounted = (name: string, mount: object = {}) =>
  site.setClaim(
    buildClaim(name, {
      volume: {
        name: `pv-${name}`,
        local: null,
        restore: null,
        mount: { isShared: false, pod: POD, ...mount },
      },
    }),
  )
const sourcesOnHost = () =>
  fixture.site.hosts[0].ledger
    .filter(({ kind }) => kind === 'volume.backup')
    .map(({ params }) => (params as { source: { mount: object } }).source.mount)
const verdictOf = async (name: string) => `${(await volume(name)).state}: ${(await volume(name)).reason}`

/** The claim `data` gets a backup as a folder, and then becomes a CSI volume. */
const backUpAndMount = async () => {
  await apply('volumeBackups: true')
  await runUntil(async () => (await volume()).state === 'saved')
  setMounted('data', { pod: null })
  fixture.coordinator.clock.advance(1000)
}

/** Gives node-2 the mounts of the restore's pod, and returns the volume's folder. */
const mountPod = (planned: string): string => {
  const pod = '/var/lib/kubelet/pods/b2/volumes/kubernetes.io'
  const root = site.roots['node-2']
  updateHostState(root, ({ mounts }) => mounts.push(`${pod}~empty-dir/${planned}`, `${pod}~csi/new/mount`))
  mkdirSync(`${root}${pod}~csi/new/mount/lost+found`, { recursive: true })
  return `${root}${pod}~csi/new/mount`
}

/** Restores into a volume that has these files, and returns the run's state and its steps. */
const restore = async (body: object, files: readonly string[] = []) => {
  const kinds = new Map<string, string>()
  site.before = ({ kind, id, params }) => {
    if (/restore|bind|mount/.test(kind)) kinds.set(id, kind.slice(7))
    if (kind !== 'volume.mount') return
    const folder = mountPod((params as { volume: string }).volume)
    for (const name of files) writeFileSync(`${folder}/${name}`, '')
  }
  await fixture.approve(await api(RESTORE, body))
  await runUntil(() => ['done', 'asking'].includes(runStateOf(fixture.coordinator)))
  return `${runStateOf(fixture.coordinator)}: ${[...kinds.values()].join(', ')}`
}

/** A shared claim whose pod on node-1 has one file of this size in it. */
const setShared = (name: string, bytes: number) => {
  const mount = `/var/lib/kubelet/pods/${POD.uid}/volumes/kubernetes.io~nfs/pv-${name}`
  updateHostState(site.roots['node-1'], ({ mounts }) => mounts.push(mount))
  mkdirSync(`${site.roots['node-1']}${mount}`, { recursive: true })
  writeFileSync(`${site.roots['node-1']}${mount}/file`, Buffer.alloc(bytes, 1))
  setMounted(name, { isShared: true })
}

it("by default the pod's host reads CSI and shared claims", async () => {
  setMounted('data')
  setShared('films', 100)
  await apply('')
  await runUntil(async () => (await volume('films')).state === 'saved')
  expect(sourcesOnHost()).toEqual([
    { pod: 'a1', volume: 'pv-data' },
    { pod: 'a1', volume: 'pv-films' },
  ])
})

it("a shared claim that doesn't fit is a fault, and nothing of it is uploaded", async () => {
  setShared('films', 3_000_000)
  const { context } = fixture.coordinator
  const { blocks, bsize } = statfsSync(context.dataDir.root)
  Object.assign(context, { freeBytes: async () => Math.max(2 ** 28, 0.1 * blocks * bsize) + 1_000_000 })
  await apply('')
  await runUntil(async () => (await volume('films')).state === 'failed')
  expect(await verdictOf('films')).toMatch(/it needs 3.0 MB, .* add shop\/films to volumeBackups.exclude$/)
  expect([sourcesOnHost(), await site.findings()]).toEqual([
    [],
    ['asks finding.volume-backup-failed', 'asks finding.volume-disk'],
  ])
})

it("a shared claim that can't be measured is backed up only if the spec lists it", async () => {
  setShared('films', 100)
  site.failingInspection = 'volume-size'
  await apply('')
  await runUntil(async () => (await volume('films')).state === 'failed')
  expect([await verdictOf('films'), sourcesOnHost()]).toEqual([
    expect.stringContaining("its size can't be measured"),
    [],
  ])
  await apply('volumeBackups: { shared: [shop/films] }')
  fixture.coordinator.clock.advance(60_000)
  await runUntil(async () => (await volume('films')).state === 'saved')
})

it.each(['false', '[]', '[shop/other]'])('csi: false and shared: %s exclude such claims', async (shared) => {
  setMounted('data')
  setShared('films', 100)
  await apply(`volumeBackups: { csi: false, shared: ${shared} }`)
  await site.awaitIdle()
  const states = (await site.list()).volumes.map(({ state }) => state)
  expect([states, sourcesOnHost(), await site.findings()]).toEqual([['excluded', 'excluded'], [], []])
})

it('a claim without a backup becomes a fault once no pod has mounted it for an hour', async () => {
  setMounted('data', { pod: null })
  await apply('')
  await site.awaitIdle()
  expect(await site.findings()).toEqual(['note finding.volumes-not-backed-up'])
  fixture.coordinator.clock.advance(61 * 60_000)
  await site.awaitIdle()
  expect(await site.findings()).toEqual(['asks finding.volumes-not-covered'])
})

it('says why a mounted claim gets no backup', async () => {
  setMounted('data')
  setMounted('idle', { pod: null })
  setMounted('stopped')
  setMounted('old', { pod: { ...POD, node: 'node-2' } })
  await apply('volumeBackups: { claims: [{ name: stopped, mode: stop }] }')
  site.setCapability('node-2', CAPABILITY_FLOOR - 1)
  await runUntil(async () => (await volume('old')).state === 'failed')
  expect(await Promise.all(['idle', 'stopped', 'old'].map(verdictOf))).toEqual([
    'pending: no running pod has it mounted',
    'not-covered: the mode stop would unmount it: use pause or dump',
    expect.stringContaining('drover upgrade agents'),
  ])
})

it('a restore unmounts the new volume before it binds the claim', async () => {
  await backUpAndMount()
  expect(await restore({ claims: ['shop/data'] })).toBe('done: mount, restore, unmount, bind')
})

it('a restore stops at a volume that has files', async () => {
  await backUpAndMount()
  expect(await restore({ claims: ['shop/data'] }, ['theirs'])).toBe('asking: mount, restore')
  expect((await site.drover('status home')).out).toContain('theirs')
})

it('a restore into a named claim binds nothing, and refuses a claim that is missing, in use or a folder', async () => {
  await backUpAndMount()
  setMounted('empty', { pod: null })
  site.setClaim({ ...site.claims.get('shop/empty'), template: buildClaim('busy').template, pods: 1 })
  site.setClaim(buildClaim('folder'))
  for (const [into, reason] of [
    ['missing', "doesn't exist"],
    ['busy', 'is in use'],
    ['folder', "isn't a CSI or NFS volume"],
  ])
    expect((await api(RESTORE, { claims: ['shop/data'], into })).text).toContain(`shop/${into} ${reason}`)
  expect(await restore({ claims: ['shop/data'], into: 'empty' })).toBe('done: mount, restore, unmount')
})
