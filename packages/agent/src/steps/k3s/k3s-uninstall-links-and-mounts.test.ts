import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const uninstall = (root: string) => executeStepOnFakeHost({ root, order: orderForCase('k3s.uninstall') })
const DATA = '/var/lib/rancher/k3s'

/** Moves a k3s directory and leaves a symlink, as users do when a disk is too small. */
const moveAndLink = (root: string, folder: string, to: string): void => {
  mkdirSync(dirname(`${root}${to}`), { recursive: true })
  renameSync(`${root}${folder}`, `${root}${to}`)
  symlinkSync(`${root}${to}`, `${root}${folder}`)
}

const put = (root: string, path: string): void => {
  mkdirSync(dirname(`${root}${path}`), { recursive: true })
  writeFileSync(`${root}${path}`, 'mine')
}

const filesBelow = (root: string, folder: string): readonly string[] =>
  readdirSync(`${root}${folder}`, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => `${entry.parentPath}/${entry.name}`.slice(root.length))
    .toSorted()

describe('k3s.uninstall with a symlinked k3s directory', () => {
  it.each([
    DATA,
    '/var/lib/rancher',
    '/var/lib',
    '/etc/rancher',
    '/var/lib/kubelet',
    '/run/k3s',
    `${DATA}/server/db`,
  ])('uninstalling k3s empties the target of the symlink %s and keeps the link', async (folder) => {
    const root = await fresh('k3s.uninstall')
    if (folder === '/var/lib') renameSync(`${root}/var/lib/drover`, `${root}/var/drover`)
    moveAndLink(root, folder, '/disk/there')
    if (folder === '/var/lib') renameSync(`${root}/var/drover`, `${root}/var/lib/drover`)
    expect(await uninstall(root)).toMatchObject({ type: 'DONE' })
    expect(lstatSync(`${root}${folder}`).isSymbolicLink()).toBe(true)
    const left = filesBelow(root, '/disk/there').filter((path) => !path.includes('/there/drover/'))
    expect(left).toEqual(folder === '/etc/rancher' ? ['/disk/there/node/password'] : [])
  })

  it("uninstalling k3s removes only k3s's files from a symlinked data directory, and reports the rest", async () => {
    const root = await fresh('k3s.uninstall')
    moveAndLink(root, DATA, '/disk')
    const userFiles = [
      '/disk/data/photos/1.jpg',
      '/disk/server/notes.txt',
      '/disk/storage/nas/film',
      '/disk/todo',
    ]
    for (const path of userFiles) put(root, path)
    const end = await uninstall(root)
    expect(filesBelow(root, '/disk')).toEqual(userFiles)
    expect(end).toMatchObject({
      type: 'DONE',
      result: {
        kept: [
          '/etc/rancher/node/password',
          'data/photos',
          'server/notes.txt',
          'storage/nas',
          'todo',
          '',
        ].map((name) => (name.startsWith('/') ? name : `${DATA}/${name}`.replace(/\/$/, ''))),
      },
    })
  })

  it.each([
    ['/', '/'],
    ['/home', '/home'],
    ['/etc', '/etc'],
    ['/home/anna', '/home/anna'],
    ['/disk/../var/lib', '/var/lib'],
  ])(
    'uninstalling k3s is refused when one of its directories is a symlink to the shared directory %s',
    async (to, real) => {
      const root = await fresh('k3s.uninstall')
      mkdirSync(`${root}/home/anna`, { recursive: true })
      mkdirSync(`${root}/disk`)
      writeFileSync(`${root}/etc/passwd`, 'anna:x:1000:1000::/home/anna:/bin/sh\n')
      rmSync(`${root}/var/lib/kubelet`, { recursive: true })
      symlinkSync(`${root}${to}`, `${root}/var/lib/kubelet`)
      expect(await uninstall(root)).toMatchObject({
        type: 'FAILED',
        code: 'k3s.mounts',
        message: `/var/lib/kubelet is a link to ${real}, which isn't a folder of k3s alone`,
      })
      expect(readHostState(root).units['k3s']?.active).toBe('active')
      expect(existsSync(`${root}${DATA}/server/tls/server-ca.crt`)).toBe(true)
    },
  )

  it('does not follow symlinks inside user volumes', async () => {
    const root = await fresh('k3s.uninstall')
    put(root, '/disk/film')
    mkdirSync(`${root}${DATA}/storage/pvc-1_default_data`, { recursive: true })
    symlinkSync(`${root}/disk`, `${root}${DATA}/storage/pvc-1_default_data/server`)
    expect(await uninstall(root)).toMatchObject({ type: 'DONE' })
    expect(existsSync(`${root}${DATA}`)).toBe(false)
    expect(filesBelow(root, '/disk')).toEqual(['/disk/film'])
  })

  it.each(['agent/images', 'server/manifests', 'server/db/snapshots'])(
    "uninstalling k3s doesn't touch the target of a symlink at %s, which may hold the user's files",
    async (name) => {
      const root = await fresh('k3s.uninstall')
      put(root, '/nas/etcd-snapshot-one-1')
      rmSync(`${root}${DATA}/${name}`, { recursive: true, force: true })
      mkdirSync(dirname(`${root}${DATA}/${name}`), { recursive: true })
      symlinkSync(`${root}/nas`, `${root}${DATA}/${name}`)
      expect(await uninstall(root)).toMatchObject({ type: 'DONE' })
      expect(lstatSync(`${root}${DATA}/${name}`).isSymbolicLink()).toBe(true)
      expect(existsSync(`${root}${DATA}/server/tls`)).toBe(false)
      expect(filesBelow(root, '/nas')).toEqual(['/nas/etcd-snapshot-one-1'])
    },
  )
})

describe('k3s.uninstall with a mount under the k3s data directory', () => {
  it('uninstalling k3s empties a mount under its data directory, and reports the mount point as kept', async () => {
    const root = await fresh('k3s.uninstall')
    put(root, `${DATA}/storage/pvc-1_default_data/file`)
    mkdirSync(`${root}${DATA}/storage/lost+found`)
    updateHostState(root, (state) => state.mounts.push(`${DATA}/storage`, `${DATA}/server/db`))
    expect(await uninstall(root)).toMatchObject({
      type: 'DONE',
      result: { kept: ['/etc/rancher/node/password', `${DATA}/server/db`, `${DATA}/storage`] },
    })
    expect(readdirSync(`${root}${DATA}/storage`)).toEqual(['lost+found'])
    expect(readdirSync(`${root}${DATA}`)).toEqual(['server', 'storage'])
    expect(filesBelow(root, DATA)).toEqual([])
  })

  it("uninstalling k3s doesn't touch a mount that k3s didn't create, such as a NAS among its volumes", async () => {
    const root = await fresh('k3s.uninstall')
    put(root, `${DATA}/storage/nas/film`)
    updateHostState(root, (state) => state.mounts.push(`${DATA}/storage/nas`))
    expect(await uninstall(root)).toMatchObject({ type: 'DONE' })
    expect(filesBelow(root, DATA)).toEqual([`${DATA}/storage/nas/film`])
  })

  it('never empties a pod volume that cannot be unmounted', async () => {
    const root = await fresh('k3s.uninstall')
    put(root, '/var/lib/kubelet/pods/a/volumes/nfs/film')
    const stuck = '/var/lib/kubelet/pods/a/volumes/nfs'
    const host = withHostOverrides(fakeHostAt(root), { kernel: { mounts: async () => ['/', stuck] } })
    const end = await executeStepOnFakeHost({ root, order: orderForCase('k3s.uninstall'), host })
    expect(end).toMatchObject({ type: 'FAILED', code: 'k3s.mounts', message: `can't be unmounted: ${stuck}` })
    expect(existsSync(`${root}${stuck}/film`)).toBe(true)
  })
})

describe("k3s.uninstall and k3s's packet filter rules", () => {
  const TOOLS = `${DATA}/data/current/bin/aux`
  const isPacketTool = (tool: string): boolean => /^ip6?tables|^nft$/.test(tool)

  it("uninstalling k3s removes its iptables and nft rules with k3s's own tools if the host has none", async () => {
    const root = await fresh('k3s.uninstall')
    for (const tool of ['iptables-save', 'iptables-restore', 'nft']) put(root, `${TOOLS}/${tool}`)
    updateHostState(root, (state) => state.nftTables.push('ip kube-proxy', 'ip6 kube-proxy', 'inet mine'))
    const real = fakeHostAt(root)
    const has = async (tool: Parameters<typeof real.tools.has>[0]) =>
      !isPacketTool(tool) && real.tools.has(tool)
    const end = await executeStepOnFakeHost({
      root,
      order: orderForCase('k3s.uninstall'),
      host: withHostOverrides(real, { tools: { has } }),
    })
    expect(end).toMatchObject({ type: 'DONE' })
    expect(readHostState(root)).toMatchObject({
      iptables: '*nat\n:OWN - [0:0]\n-A OWN -j ACCEPT\nCOMMIT\n',
      nftTables: ['inet mine'],
    })
  })

  it("uninstalling k3s fails and keeps the data directory when its nftables rules can't be removed", async () => {
    const root = await fresh('k3s.uninstall')
    updateHostState(root, (state) => state.nftTables.push('ip kube-proxy'))
    const real = fakeHostAt(root)
    const change: typeof real.tools.change = async (tool, args, stdin) =>
      tool === 'nft'
        ? { code: 1, stdout: '', stderr: 'busy', timedOut: false }
        : real.tools.change(tool, args, stdin)
    const end = await executeStepOnFakeHost({
      root,
      order: orderForCase('k3s.uninstall'),
      host: withHostOverrides(real, { tools: { change } }),
    })
    expect(end).toMatchObject({ code: 'k3s.leftovers', message: 'still there: nftables table ip kube-proxy' })
    expect(existsSync(`${root}${DATA}/server`)).toBe(true)
  })
})
