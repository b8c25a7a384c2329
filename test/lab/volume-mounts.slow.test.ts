import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { hasPostgres } from '../kit/postgres/server.ts'
import { findRestic } from '../kit/restic.ts'
import { buildImages, preloadImages } from './applications/images.ts'
import {
  enrolHosts,
  importK3s,
  installDrover,
  openRecoveryLab,
  type RecoveryLab,
  runOn,
} from './drover/recovery-story.ts'
import {
  applyHome,
  applyObjects,
  awaitOutput,
  claimObject,
  filesWorkload,
  importRestic,
  inPod,
  listVolumes,
  namespaceObject,
  postgresWorkload,
} from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const restic = findRestic()
const LONG = { timeout: 900_000 }
const DISABLED = ['traefik', 'servicelb', 'coredns', 'local-storage']
const SETTINGS = 'csi: true, shared: [shop/films], databases: { mode: pause }'

const skipWithoutPods = (): boolean => {
  const isMissing = (process.env['K3S_BIN'] ?? '') === '' || restic === null || !hasPostgres
  if (isMissing)
    process.stdout.write("volume-mounts: skipped, because it needs K3S_BIN, restic and Debian's postgresql\n")
  return isMissing
}

/** A container has no NFS, so the kubelet's NFS mount is a bind mount. */
const MOUNT_NFS = '#!/bin/sh\nmkdir -p "${1#*:}" && exec mount --bind "${1#*:}" "$2"\n'

const nfsVolume = (name: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    nfs: { server: 'nas.example.test', path: `/var/lib/rancher/nfs/${name}` },
  },
})
const nfsClaim = (name: string) => claimObject('shop', name, { storageClassName: '', volumeName: name })

const WORKLOADS = [
  namespaceObject('shop'),
  ...filesWorkload('shop', 'files', 'one'),
  postgresWorkload('shop', 'db', 'one'),
  nfsVolume('films'),
  nfsClaim('films'),
  filesWorkload('shop', 'films', 'one')[1],
]

describe.skipIf(skipOrFail() || skipWithoutPods())('claims on CSI and NFS storage', () => {
  let site = {} as RecoveryLab
  let one: Host
  const apply = (settings: string) => applyHome(site, `volumeBackups: { ${settings} }`, DISABLED)
  const drover = (line: string) => runOn(one, `drover ${line}`)
  const kubectl = async (line: string) => (await one.must(`k3s kubectl -n shop ${line}`)).trim()
  const inFiles = async (script: string) =>
    (await inPod(one, 'shop/deploy/files', `cd /data; ${script}`)).trim()
  const sql = async (query: string) =>
    (await inPod(one, 'shop/db-0', `psql -U postgres -Atc "${query}"`)).trim()
  const volumeOf = (claim: string) => kubectl(`get pvc ${claim} -o jsonpath={.spec.volumeName}`)
  const leftovers = () => kubectl('get pods,pvc -l drover.io/load -o name')
  const mountOf = async (claim: string) =>
    (await one.must(`findmnt -rno TARGET | grep '/pods/.*/${await volumeOf(claim)}/mount$'`)).trim()

  beforeAll(async () => {
    site = await openRecoveryLab('volume-mounts', ['one'])
    one = site.lab.host('one')
    await Promise.all([
      installDrover(site, one),
      buildImages(site.work).then((images) => preloadImages(one, images)),
    ])
    await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
    await Promise.all([importK3s(site, one), importRestic(one, restic ?? ''), enrolHosts(one, [one])])
    await apply('csi: false, shared: []')
    await one.writeFile('/usr/sbin/mount.nfs', MOUNT_NFS, 0o755)
    await one.writeFile('/root/csi.mts', readFileSync(new URL('drover/csi-driver.ts', import.meta.url)))
    await one.must(
      `systemd-run --unit csi "$(readlink /proc/$(systemctl show -P MainPID drover-agent)/exe)" /root/csi.mts`,
    )
    await awaitOutput(
      one,
      'k3s kubectl annotate sc csi storageclass.kubernetes.io/is-default-class=true',
      /annotated/,
    )
    await applyObjects(one, WORKLOADS)
    await sql('create table orders as select generate_series(1, 1000) n')
    await inFiles(
      'mkdir -p "a b/c"; echo first >"a b/c/note [1]"; chown 42:43 . "a b"; ln -sf /etc/passwd link',
    )
    await inPod(one, 'shop/deploy/films', 'echo film >/data/film')
  }, LONG.timeout)
  afterAll(() => site.close())

  test('they are backed up, and a database is paused', LONG, async () => {
    await apply(SETTINGS)
    const saved = await awaitOutput(one, 'drover get volumes home', /db-0 saved .*files saved .*films saved /)
    expect(saved).toMatch(/db-0 saved one pause .*files saved one live .*films saved one live /)
  })

  test('an admin lists a backup, and downloads a file and a folder', LONG, async () => {
    expect(await drover('volume files home shop/files')).toMatch(/folder .* a b\nlink .* link\n/)
    await drover(
      'volume download home shop/files "a b/c/note [1]"; drover volume download home shop/files "/a b/"',
    )
    expect(await runOn(one, 'cat "note [1]"; tar xOf "a b.tar" "a b/c/note [1]"')).toBe('first\nfirst\n')
    await awaitOutput(one, 'drover volume download home shop/files link', /is a link/)
    await awaitOutput(one, 'drover volume files home shop/files ../etc', /no backup of .* has "etc"/)
  })

  test('a restore gives each claim a new volume of its class, and retains the old one', LONG, async () => {
    const before = await volumeOf('files')
    await sql('drop table orders')
    await inFiles('rm -r "a b"')
    await drover('volume restore home shop/files shop/data-db-0 --yes --wait')
    expect(await sql('select count(*) from orders')).toBe('1000')
    expect(await inFiles('cat "a b/c/note [1]"; stat -c %u:%g . "a b"')).toBe('first\n42:43\n42:43')
    const describeVolume = (name: string) =>
      kubectl(`get pv ${name} -o jsonpath='{.status.phase} {.spec.csi.driver}'`)
    expect([
      await describeVolume(before),
      await describeVolume(await volumeOf('files')),
      await leftovers(),
    ]).toEqual(['Released csi.example.test', 'Bound csi.example.test', ''])
    await applyObjects(one, WORKLOADS)
  })

  test('a dump is loaded into a new volume', LONG, async () => {
    await apply(
      `${SETTINGS}, claims: [{ name: data-db-0, mode: dump, dump: pg_dumpall -U postgres, restore: psql -U postgres }]`,
    )
    await awaitOutput(one, 'drover get volumes home -o wide', /data-db-0 \w{8} [\d: -]+ dump /)
    await sql('drop table orders')
    await drover('volume restore home shop/data-db-0 --yes --wait')
    expect([await sql('select count(*) from orders'), await leftovers()]).toEqual(['1000', ''])
  })

  test(
    'a claim without a class is restored into an empty claim, and never into one with files',
    LONG,
    async () => {
      await awaitOutput(
        one,
        'drover volume restore home shop/films --yes',
        /no storage class.*--into restored/,
      )
      await applyObjects(one, [nfsVolume('restored'), nfsClaim('restored')])
      await drover('volume restore home shop/films --into restored --yes --wait')
      expect(await one.must('cat /var/lib/rancher/nfs/restored/film')).toBe('film\n')
      await one.must('echo newer >/var/lib/rancher/nfs/restored/film')
      const refusal = await awaitOutput(
        one,
        'drover volume restore home shop/films --into restored --yes --wait',
        /./,
      )
      expect(refusal).toMatch(/the volume isn't empty/)
      expect(await one.must('cat /var/lib/rancher/nfs/restored/film')).toBe('newer\n')
      await drover(`cancel ${/run-\w+/.exec(refusal)?.[0] ?? ''}`)
    },
  )

  test('a backup that hangs lets go of a volume whose pod has ended', LONG, async () => {
    const handle = await kubectl(`get pv ${await volumeOf('files')} -o jsonpath={.spec.csi.volumeHandle}`)
    const holders = async () => (await one.sh(`grep -l /csi/${handle} /proc/[0-9]*/mountinfo`)).stdout
    await inFiles('head -c 200000000 /dev/urandom >large')
    const backup = one.sh('drover volume backup home shop/files')
    await one.must(`until pid=$(grep -ls '/csi/${handle} /volume ' /proc/[0-9]*/mountinfo | cut -d / -f 3); [ -n "$pid" ]
      do sleep 0.05; done; kill -STOP $pid`)
    await kubectl('scale deploy/files --replicas 0')
    await until('the release', async () => (await holders()) === '' || null, {
      limitMs: 20_000,
      saw: holders,
    })
    expect((await backup).stdout).toMatch(/its pod has ended/)
    await kubectl('scale deploy/files --replicas 1')
    await inFiles('rm large')
  })

  test('a mount that hangs fails its own backup, and the others are made', LONG, async () => {
    const mount = await mountOf('files')
    const newest = async () => (await listVolumes(one))['shop/films'].backups[0].id
    const before = await newest()
    // Nothing answers on this FUSE connection.
    await one.must(`[ -e /dev/fuse ] || mknod /dev/fuse c 10 229
      systemd-run --unit hang sh -c 'exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hang ${mount}; exec sleep 1d'`)
    await awaitOutput(one, 'cat /proc/self/mountinfo', /fuse hang/)
    const { stdout } = await one.sh('drover volume backup home shop/files shop/films', { timeoutMs: 400_000 })
    expect(stdout).toMatch(/shop\/files wasn't backed up: on one, its mount doesn't respond/)
    expect(await newest()).not.toBe(before)
    await one.must(`systemctl stop hang; umount -l ${mount}`)
  })
})
