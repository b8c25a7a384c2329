import { mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { StepKind, StepParams, TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'
import { withEnvironmentFlags } from '../core/k3s/settings/flags.ts'
import { readFacts } from '../facts/read-facts.ts'
import type { HostWriter } from '../host/host.ts'

const fresh = createPreparedHostFactory()

const put = (root: string, files: Readonly<Record<string, string>>): void => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${root}${path}`), { recursive: true })
    writeFileSync(`${root}${path}`, text)
  }
}

const run = (root: string, kind: StepKind, host: HostWriter = fakeHostAt(root)) =>
  executeStepOnFakeHost({ root, order: orderForCase(kind), host })

describe('folders.link', () => {
  const link = (root: string, params: StepParams<'folders.link'>) =>
    executeStepOnFakeHost({
      root,
      order: { ...orderForCase('folders.link'), params } as TypedOrder,
      host: fakeHostAt(root),
    })

  it.each([
    ["the user's files", { '/srv/k3s/data/photo.jpg': '' }, '/srv/k3s/data/photo.jpg'],
    ["another cluster's data", { '/srv/k3s/server/token': '' }, '/srv/k3s/server/token'],
    ['a home folder', { '/etc/passwd': 'ann:x:1000:1000::/srv/k3s:/bin/sh\n' }, 'is a home folder'],
    ["a disk that isn't mounted", { '/etc/fstab': '/dev/sdb1 /srv ext4 nofail 0 2\n' }, 'sudo mount /srv'],
    ['volumes in the standard folder', { '/var/lib/rancher/k3s/storage/pvc-1/x': '' }, 'pvc-1 is in use'],
  ])('refuses %s', async (_what, files, message) => {
    const root = await fresh('folders.link')
    put(root, files)
    const end = await link(root, { data: '/srv/k3s' })
    expect(end).toMatchObject({ type: 'FAILED', code: 'k3s.folder' })
    expect(JSON.stringify(end)).toContain(message)
  })

  it('keeps an unused standard folder under another name, and makes k3s wait for the disk', async () => {
    const root = await fresh('folders.link')
    put(root, { '/var/lib/rancher/k3s/data/.lock': '', '/srv/k3s/agent/images/mine.tar': '' })
    updateHostState(root, (state) => void state.mounts.push('/srv'))
    expect(await link(root, { data: '/srv/k3s' })).toMatchObject({ type: 'DONE' })
    expect(readlinkSync(`${root}/var/lib/rancher/k3s`)).toBe('/srv/k3s')
    expect(readdirSync(`${root}/var/lib/rancher`).join()).toContain('k3s.before-')
    expect(readFileSync(`${root}/etc/systemd/system/k3s.service.d/10-drover-mounts.conf`, 'utf8')).toContain(
      'RequiresMountsFor=/srv/k3s\nAssertPathIsMountPoint=/srv\n',
    )
  })
})

it('ignores the K3S_DATA_DIR that older releases set themselves', () => {
  const flagsWith = (folder: string) => withEnvironmentFlags([], { K3S_DATA_DIR: folder }, 'server')
  expect(flagsWith(`/var/lib/rancher/k3s/data/${'a'.repeat(64)}`)).toEqual([])
  expect(flagsWith('/srv/k3s')).toEqual([['data-dir', '/srv/k3s']])
})

it('installs to /opt/bin where /usr is read-only, finds nothing changed, and uninstalls from there', async () => {
  const root = await fresh('binary.install')
  put(root, {
    '/proc/1/mountinfo': '1 0 8:3 / / rw - ext4 a rw\n2 1 8:4 / /usr ro - ext4 b ro\n',
    '/usr/local/.keep': '',
  })
  for (const kind of ['binary.install', 'k3s.config'] as const)
    expect(await run(root, kind)).toMatchObject({ type: 'DONE' })
  expect(readFileSync(`${root}/etc/systemd/system/k3s.service`, 'utf8')).toContain(
    'ExecStart=/opt/bin/k3s server',
  )
  expect(readFileSync(`${root}/opt/bin/k3s-uninstall.sh`, 'utf8')).not.toContain('/usr/local/bin')
  expect(readdirSync(`${root}/usr/local/bin`)).toEqual([])
  expect(
    (await readFacts({ host: fakeHostAt(root), cluster: async () => ({ ready: true, nodes: null }) })).facts
      .drift,
  ).toEqual({})
  expect(await run(root, 'k3s.uninstall')).toMatchObject({ type: 'DONE' })
  expect(readdirSync(`${root}/opt/bin`)).toEqual([])
})

describe('SELinux', () => {
  const enforcing = async (chconCode: number) => {
    const root = await fresh('binary.install')
    put(root, { '/sys/fs/selinux/enforce': '1', '/usr/share/selinux/packages/k3s.pp': '' })
    const calls: string[] = []
    const plain = fakeHostAt(root)
    const host = withHostOverrides(plain, {
      tools: {
        runVersion: (path) => (calls.push(`run ${path}`), plain.tools.runVersion(path)),
        change: async (tool, args, stdin) => {
          if (tool !== 'chcon' && tool !== 'restorecon') return plain.tools.change(tool, args, stdin)
          calls.push([tool, ...args].join(' '))
          return { code: tool === 'chcon' ? chconCode : 0, stdout: '', stderr: '', timedOut: false }
        },
      },
    })
    return { root, host, calls }
  }
  const CHCON = 'chcon -u system_u -r object_r -t container_runtime_exec_t'

  it('labels the binary before it first runs, and the binary and unit before each start', async () => {
    const { root, host, calls } = await enforcing(0)
    for (const kind of ['binary.install', 'k3s.config', 'k3s.start'] as const) await run(root, kind, host)
    expect(calls).toEqual([
      `${CHCON} /usr/local/bin/k3s-incoming`,
      'run /usr/local/bin/k3s-incoming',
      'restorecon -R -i /var/lib/rancher/k3s',
      `${CHCON} /usr/local/bin/k3s`,
      'restorecon -R -i /etc/systemd/system/k3s.service /etc/systemd/system/k3s.service.env',
    ])
  })

  it("installs nothing if the binary can't be labelled", async () => {
    const { root, host } = await enforcing(1)
    expect(await run(root, 'binary.install', host)).toMatchObject({ code: 'k3s.selinux', undone: 'undone' })
  })
})
