import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { buildFakeK3s } from '../kit/k3s-double/build.ts'
import { waitUntilHealthy } from './drover/health.ts'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { openSite, type Site } from './drover/site.ts'
import { installUpstreamK3s, unitInvocationOf } from './drover/upstream-install.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const LONG = { timeoutMs: 900_000 }
const DISABLED = ['local-storage', 'metrics-server', 'servicelb', 'traefik']

/** containerd needs a real file system, which a lab host has only below /var/lib/rancher. */
const MOUNT_DISK = 'mkdir -p /var/lib/rancher/disk /srv/disk && mount --bind /var/lib/rancher/disk /srv/disk'

const specOf = (version: string, data = '/srv/disk/k3s'): string => `cluster: home
k3s: { version: ${version}, origin: cache }
servers: { names: [one] }
datastore: etcd
options: { disable: [${DISABLED.join(', ')}], data-dir: ${data}, kubelet-arg: [root-dir=/srv/disk/kubelet] }
`

const waitForVersion = (host: Host, binary: string, version: string): Promise<true> =>
  until(
    `the Node to be Ready with ${version}`,
    async () => {
      const { stdout } = await host.sh(`${binary} kubectl get nodes`)
      return / Ready /.test(stdout) && stdout.includes(version) ? true : null
    },
    { limitMs: 300_000, everyMs: 1000 },
  )

describe.skipIf(skipOrFail())('a server with other data folders and a read-only /usr', () => {
  let site: Site
  let one: Host
  const apply = (spec: string) =>
    site.drover(['apply', '-f', site.spec('home', spec), '--yes', '--wait'], LONG)
  const mustApply = (spec: string) =>
    site.must(['apply', '-f', site.spec('home', spec), '--yes', '--wait'], LONG)

  beforeAll(async () => {
    site = await openSite({ name: 'folders', hosts: { one: null } })
    one = site.lab.host('one')
    await one.must(`${MOUNT_DISK} && mount --rbind /usr /usr && mount -o remount,bind,ro /usr`)
    await one.must('echo mine >/srv/disk/photos.txt')
    await site.join(one)
    await site.inventory('one')
  })
  afterAll(() => site.close())

  test("a data folder with the user's files is refused", async () => {
    const { stdout, stderr } = await apply(specOf('VERSION', '/srv/disk'))
    expect(stdout + stderr).toContain("isn't empty (/srv/disk/photos.txt)")
    expect(await one.must('ls /var/lib/rancher /srv/disk')).not.toMatch(/k3s|kubelet/)
  })

  test('k3s is installed to /opt/bin, and keeps its data in the folders', async () => {
    await mustApply(specOf('VERSION'))
    await waitUntilHealthy(site)
    await one.must('test -d /srv/disk/k3s/server/db/etcd && test -x /opt/bin/kubectl')
    if (site.k3s.isReal) await one.must('grep -q /srv/disk/kubelet/pods/ /proc/mounts')
    expect(await one.must('systemctl show -p RequiresMountsFor k3s')).toContain('/srv/disk/k3s')
    expect(await mustApply(specOf('VERSION'))).toContain('Nothing to do')
  })

  test('another data folder for the running host is refused', async () => {
    const { code, stdout, stderr } = await apply(specOf('VERSION', '/srv/disk/other'))
    expect(code).not.toBe(0)
    expect(stdout + stderr).toContain("data-dir can't change from /srv/disk/k3s to /srv/disk/other")
  })

  test('a snapshot is taken and restored', async () => {
    await one.must('/opt/bin/kubectl create configmap before -n default')
    await site.must(['snapshot', 'create', 'home'], LONG)
    await one.must('/opt/bin/kubectl create configmap after -n default')
    await site.must(['restore', 'home', '--latest', '--confirm', 'home', '--wait'], LONG)
    const kept = await one.must('/opt/bin/kubectl get configmaps -n default -o name')
    expect(kept).toContain('configmap/before')
    expect(kept).not.toContain('configmap/after')
  })

  test('on a real k3s, a drill passes and the certificates are rotated', async ({ skip }) => {
    if (!site.k3s.isReal) skip('the stand-in runs no drill')
    expect(await site.must(['backup', 'verify', 'home'], LONG)).toContain('restores')
    await site.must(['rotate', 'certificates', 'home', '--yes', '--wait'], LONG)
  })

  test('k3s is upgraded', async () => {
    const next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', next.path, '--version', next.version])
    await mustApply(specOf(next.version))
    await waitForVersion(one, '/opt/bin/k3s', next.version)
    expect(await one.must('ls /opt/bin')).not.toContain('k3s-next')
  })

  test("deleting the cluster removes all of k3s, and none of the user's files", async () => {
    await one.must('echo mine >/srv/disk/k3s/notes.txt')
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], LONG)
    const left = await one.must(
      'find /srv/disk /opt/bin -mindepth 1 ! -name drover-coordinator; ls /var/lib/rancher',
    )
    expect(left.trim().split('\n').toSorted()).toEqual([
      '/srv/disk/k3s',
      '/srv/disk/k3s/notes.txt',
      '/srv/disk/photos.txt',
      'disk',
    ])
    expect((await one.sh('ls /etc/systemd/system/k3s*.service.d/10-drover-mounts.conf')).stdout).toBe('')
  })
})

describe.skipIf(skipOrFail())('adopting a k3s with K3S_DATA_DIR', () => {
  let site: Site
  let one: Host
  let file: string
  const standIn = async (version: string): Promise<K3sBinary> => {
    const { path } = await buildFakeK3s(join(site.adminDir, `k3s-${version.split('+')[0] ?? ''}`), {
      version,
    })
    await site.must(['artifacts', 'import', path, '--version', version])
    return { path, version, isReal: false, description: '' }
  }

  beforeAll(async () => {
    site = await openSite({ name: 'old-k3s', hosts: { one: null } })
    one = site.lab.host('one')
    file = join(site.adminDir, 'home.yaml')
  })
  afterAll(() => site.close())

  test('it is adopted without a restart; the stand-in plays v1.28', async () => {
    await one.must(MOUNT_DISK)
    // A real k3s needs the lab's settings and images in its own data folder.
    if (site.k3s.isReal) await one.must('ln -s /srv/disk/k3s /var/lib/rancher/k3s && mkdir /srv/disk/k3s')
    await installUpstreamK3s(one, site.k3s.isReal ? site.k3s : await standIn('v1.28.15+k3s1'), {
      role: 'server',
      flags: DISABLED.flatMap((name) => ['--disable', name]),
      env: { K3S_DATA_DIR: '/srv/disk/k3s' },
    })
    await waitForVersion(one, 'k3s', 'v1.')
    if (site.k3s.isReal) await one.must('rm /var/lib/rancher/k3s && k3s kubectl get nodes')
    await site.join(one)
    await site.inventory('one')
    const before = await unitInvocationOf(one, 'k3s')
    await site.must(['adopt', 'home', '--from', 'one', '-f', file, '--yes', '--wait'], LONG)
    expect(readFileSync(file, 'utf8')).toContain('data-dir: /srv/disk/k3s')
    expect(await unitInvocationOf(one, 'k3s')).toBe(before)
    await site.must(['snapshot', 'create', 'home'], LONG)
    await waitUntilHealthy(site)
  })

  test('v1.28 is upgraded one minor version at a time', async ({ skip }) => {
    if (site.k3s.isReal) skip('there is no real k3s v1.28 to upgrade')
    const specFor = async (version: string): Promise<string> => {
      await standIn(version)
      const k3s = `k3s: { version: ${version}, origin: cache }\n`
      return site.spec('next', readFileSync(file, 'utf8').replace(/^k3s:.*\n(?: .*\n)*/m, k3s))
    }
    const skipping = await site.drover(['apply', '-f', await specFor('v1.30.14+k3s1'), '--yes'])
    expect(skipping.stdout + skipping.stderr).toContain('v1.29')
    await site.must(['apply', '-f', await specFor('v1.29.15+k3s1'), '--yes', '--wait'], LONG)
    await waitForVersion(one, 'k3s', 'v1.29.15')
  })

  test("k3s doesn't start without its disk, and the uninstall script keeps the user's files", async () => {
    await one.must('echo mine >/srv/disk/k3s/notes.txt && k3s-killall.sh && umount -l /srv/disk')
    expect((await one.sh('systemctl start k3s')).stderr).toMatch(/assertion failed/i)
    await one.must(`${MOUNT_DISK} && k3s-uninstall.sh`)
    expect(await one.must('ls -A /srv/disk/k3s')).toBe('notes.txt\n')
    expect(await one.must('find /var/lib/rancher -maxdepth 1 -type l')).toBe('')
  })
})
