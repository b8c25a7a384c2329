import { mkdirSync, writeFileSync } from 'node:fs'
import { Capability } from '@drover/protocol'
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

it("the status prints the line for each kind of storage, and then the pod's host reads the claim", async () => {
  setMounted('data')
  setMounted('films', { isShared: true })
  await apply('volumeBackups: true')
  await site.awaitIdle()
  const lines = [...(await site.drover('status home')).out.matchAll(/`volumeBackups: \{ (.*) \}`/g)].map(
    ([, line]) => line,
  )
  expect([lines, sourcesOnHost()]).toEqual([['csi: true', 'shared: [shop/films]'], []])
  await apply(`volumeBackups: { ${lines.join(', ')} }`)
  await runUntil(() => sourcesOnHost().length === 2)
  expect(sourcesOnHost()).toEqual([
    { pod: 'a1', volume: 'pv-data' },
    { pod: 'a1', volume: 'pv-films' },
  ])
})

it('says why a mounted claim gets no backup', async () => {
  setMounted('data')
  setMounted('idle', { pod: null })
  setMounted('stopped')
  setMounted('old', { pod: { ...POD, node: 'node-2' } })
  site.setCapability('node-2', Capability.mountedVolumes - 1)
  await apply('volumeBackups: { csi: true, claims: [{ name: stopped, mode: stop }] }')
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
