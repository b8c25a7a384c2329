import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { type Applications, checkApplications } from './applications/check.ts'
import { deployApplications } from './applications/deploy.ts'
import { buildImages, type Images, preloadImages } from './applications/images.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { S3_CREDENTIALS_FILE, startLabS3 } from './drover/lab-s3.ts'
import { createLaptop } from './drover/laptop.ts'
import {
  enrolHosts,
  guideCommand,
  importK3s,
  installDrover,
  openRecoveryLab,
  recoverCoordinator,
  type RecoveryLab,
  runOn,
  takeBackups,
} from './drover/recovery-story.ts'
import { runOnTerminal } from './drover/terminal.ts'
import {
  applyHome,
  applyObjects,
  awaitOutput,
  claimObject,
  copyKubeconfig,
  filesWorkload,
  importRestic,
  inPod,
  listVolumes,
  namespaceObject,
  postgresWorkload,
} from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const restic = findRestic()
const weed = findS3Tool('weed')
const STORAGE = '/var/lib/rancher/k3s/storage'
const REPOSITORY = '/var/lib/drover-coordinator/volumes/home.*'
const FILES = 'shop/deploy/files'

const settings = (dump = 'pg_dumpall -U postgres') => `agents: { names: [two] }
volumeBackups:
  exclude: [shop/scratch]
  claims:
    - { namespace: db, name: data-dumped-0, mode: dump, dump: "${dump}", restore: psql -U postgres }
    - { namespace: db, labels: { app: stopped }, mode: stop }
`

const ODD_FILES = String.raw`cd /data; mkdir -p 'a b/[x]*'; echo one >'a b/[x]*/$(id)'; echo two >"$(printf 'new\nline\377')"
  echo plain >plain.txt; truncate -s 200M sparse; head -c 3000000 /dev/urandom >random
  echo owned >owned; chown 4242:4343 owned; chmod 640 owned; ln -sf /etc/shadow outside; ln -sfn / root`
const FINGERPRINT = String.raw`cd /data; find . -exec stat -c '%n %F %u:%g %a %N' {} + | sort; find . -type f -exec md5sum {} + | sort`

/** A PersistentVolume that only claims to be local-path-provisioner's, and its claim. */
const forgedVolume = (name: string, path: string) => [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: {
        'pv.kubernetes.io/provisioned-by': path === '/mnt/disk' ? 'none' : 'rancher.io/local-path',
      },
    },
    spec: {
      storageClassName: 'manual',
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['one'] }] },
          ],
        },
      },
    },
  },
  claimObject('forged', name, { storageClassName: 'manual', volumeName: name }),
]

describe.skipIf(skipOrFail() || skipWithoutApplications('volumes') || weed === null)(
  'backups of volumes with PostgreSQL and files',
  () => {
    let site = {} as RecoveryLab
    let images: Images
    let applications: Applications
    let key = ''
    let fingerprint = ''
    let one: Host
    const drover = (args: string) => runOn(one, `drover ${args}`)
    const failing = (args: string) => runOn(one, `drover ${args} || echo exit $?`)
    const sql = (name: string, query: string, server = one) =>
      inPod(server, `db/${name}-0`, `psql -U postgres -Atc "${query}"`).then((text) => text.trim())
    const rowsIn = (server = one) =>
      Promise.all(
        ['dumped', 'stopped'].map((name) => sql(name, 'select count(*), sum(n) from orders', server)),
      )
    const addRows = (from: number, to: number) =>
      Promise.all(
        ['dumped', 'stopped'].map((name) =>
          sql(name, `insert into orders select generate_series(${String(from)}, ${String(to)})`),
        ),
      )

    beforeAll(async () => {
      site = await openRecoveryLab('volumes', ['one', 'two'])
      one = site.lab.host('one')
      const two = site.lab.host('two')
      images = await buildImages(site.work)
      await Promise.all([installDrover(site, one), preloadImages(one, images), preloadImages(two, images)])
      await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
      key = await one.readFile('/root/recovery.key')
      await Promise.all([importK3s(site, one), importRestic(one, restic ?? ''), enrolHosts(one, [one, two])])
      await applyHome(site, 'agents: { names: [two] }\nvolumeBackups: false')
      await applyObjects(one, [
        ...['shop', 'db', 'forged'].map(namespaceObject),
        ...['files', 'scratch'].flatMap((name) => filesWorkload('shop', name, 'one')),
        ...['dumped', 'stopped'].map((name) => postgresWorkload('db', name, 'two')),
      ])
      await inPod(one, FILES, ODD_FILES)
      fingerprint = await inPod(one, FILES, FINGERPRINT)
      for (const name of ['dumped', 'stopped']) await sql(name, 'create table orders (n int)')
      await addRows(1, 1000)
    }, 900_000)
    afterAll(() => site.close())

    test('while they are turned off, the claims are listed as excluded', async () => {
      await Promise.all(site.lab.hosts().map((host) => host.must('systemctl restart drover-agent')))
      await awaitOutput(one, 'drover get volumes', /(?: excluded .*){4}/)
      expect((await listVolumes(one))['shop/files']).toMatchObject({ state: 'excluded', host: 'one' })
    })

    test('by default every claim is backed up, the backups are copied, and a database is paused', async () => {
      await applyHome(site, 'agents: { names: [two] }')
      await awaitOutput(
        one,
        'drover get volumes',
        /(?: saved .*){4}The backups are on the coordinator and two\./,
      )
      expect((await listVolumes(one))['db/data-stopped-0']).toMatchObject({ mode: 'pause' })
    })

    test('a dump and a stopped copy are taken, and the workload is started again', async () => {
      await applyHome(site, settings())
      await awaitOutput(
        one,
        'drover get volumes -o wide',
        /scratch excluded .*dumped-0 \w{8} \S+ \S+ dump .*stopped-0 \w{8} \S+ \S+ stop /,
      )
      expect(await rowsIn()).toEqual(['1000|500500', '1000|500500'])
    })

    test("a forged PersistentVolume can't read the host, and another folder is backed up once it is approved", async () => {
      const folder = (await one.must(`echo ${STORAGE}/*_shop_files`)).trim()
      const paths = { etc: '/etc', root: '/', link: `${folder}/root/etc`, disk: '/mnt/disk' }
      await applyObjects(
        one,
        Object.entries(paths).flatMap(([name, path]) => forgedVolume(name, path)),
      )
      await awaitOutput(one, 'k3s kubectl get pvc -n forged', /(?: Bound .*){4}/)
      const output = await failing('volume backup home -n forged')
      expect(output).toMatch(/forged\/link wasn't backed up: on one, its path .* isn't a folder below/)
      const volumes = await listVolumes(one)
      for (const name of ['etc', 'root', 'disk'])
        expect(volumes[`forged/${name}`]).toMatchObject({ state: 'not-covered', backups: [] })
      await one.must('mkdir -p /mnt/disk; echo photo >/mnt/disk/file')
      await applyHome(site, `${settings()}  folders: [/mnt]\n`)
      expect(await drover('volume backup home forged/disk')).toContain('backed up forged/disk')
      await drover('volume restore home forged/disk --as copy --yes --wait')
      expect(await one.must('cat /mnt/pvc-*_forged_copy/file')).toBe('photo\n')
      await runOn(one, 'k3s kubectl delete namespace forged --wait=false')
    })

    test('a dump that fails is a failed backup, and the earlier ones stay', async () => {
      const before = (await listVolumes(one))['db/data-dumped-0']?.backups
      await applyHome(site, settings('pg_dumpall -U postgres; pg_dump -U postgres missing'))
      expect(await failing('volume backup home db/data-dumped-0')).toMatch(
        /database "missing" does not exist[^]*exit 1/,
      )
      expect((await listVolumes(one))['db/data-dumped-0']).toMatchObject({ state: 'failed', backups: before })
      await applyHome(site, settings())
    })

    test('a claim that was deleted by mistake comes back with one command', async () => {
      await runOn(
        one,
        'k3s kubectl delete -n shop pvc/files --wait=false; k3s kubectl delete -n shop pod -l app=files',
      )
      await awaitOutput(one, `ls ${STORAGE}`, /^(?!.*_shop_files)/)
      expect((await listVolumes(one))['shop/files']?.state).toBe('deleted')
      await drover('volume restore home shop/files --yes --wait')
      expect(await inPod(one, FILES, FINGERPRINT)).toBe(fingerprint)
      expect(Number(await inPod(one, FILES, 'stat -c %b /data/sparse'))).toBeLessThan(10_000)
    })

    test('a restore in place onto another host retains the old data, and one beside it changes nothing', async () => {
      await inPod(one, FILES, 'echo newer >/data/plain.txt')
      await drover('volume restore home shop/files --as copy --yes --wait')
      expect(await one.must(`cat ${STORAGE}/*_shop_copy/plain.txt`)).toBe('plain\n')
      expect(await inPod(one, FILES, 'cat /data/plain.txt')).toBe('newer\n')
      const output = await drover('volume restore home shop/files --onto two --yes --wait')
      expect(await inPod(one, FILES, FINGERPRINT)).toBe(fingerprint)
      expect(await one.must(`cat ${STORAGE}/*_shop_files/plain.txt`)).toBe('newer\n')
      await runOn(
        one,
        `k3s ${/kubectl patch pv .*?'.*?'/.exec(output.replaceAll(/\s+/g, ' '))?.[0] ?? 'missing'}`,
      )
      await awaitOutput(one, `ls ${STORAGE}`, /^(?!.*_shop_files)/)
    })

    test('a drill finds a damaged pack, and passes once the copy has replaced it', async () => {
      await drover('volume backup home')
      await takeBackups(one)
      await awaitOutput(one, 'drover get volumes', /the coordinator and two\./)
      const pack = (await one.must(`ls -S ${REPOSITORY}/data/*/* | head -1`)).trim()
      await one.must(`printf damaged | dd of=${pack} bs=1 seek=1000 conv=notrunc`)
      expect(await failing('backup verify home')).toMatch(/1 damaged file[^]*exit 1/)
      await awaitOutput(one, `sha256sum ${pack}`, /^(\w{64}) \S+\/\1/)
      expect(await drover('backup verify home')).toMatch(/a sample of \S+ restores/)
    })

    test("a stopped workload is started again after the coordinator's machine loses power", async () => {
      const backup = one.sh('drover volume backup home db/data-stopped-0').catch(() => undefined)
      await one.must(
        `until k3s kubectl get statefulset -n db -l drover.io/stopped-replicas=1 -o name | grep -q .; do :; done`,
      )
      await one.powerCut()
      await backup
      await one.boot()
      await awaitOutput(
        one,
        'k3s kubectl get statefulset stopped -n db --show-labels',
        /stopped 1\/1 \S+ <none>/,
      )
      expect(await rowsIn()).toEqual(['1000|500500', '1000|500500'])
    })

    test('a restore resumes after its host loses power, and a prune after the coordinator does', async () => {
      const two = site.lab.host('two')
      await drover('volume restore home shop/files --yes')
      await two.must('until pgrep -x restic; do :; done')
      await two.powerCut()
      await two.boot()
      await awaitOutput(one, 'drover status home', /Run \S+ done 3 of 3/)
      expect([await inPod(one, FILES, FINGERPRINT), await two.must(`ls -A ${STORAGE}`)]).toEqual([
        fingerprint,
        expect.not.stringContaining('.restore'),
      ])
      await drover('volume delete-backups home shop/scratch --confirm shop/scratch')
      await one.must(`until ls ${REPOSITORY}/locks/* 2>/dev/null; do :; done`)
      await one.powerCut()
      await one.boot()
      await awaitOutput(one, 'drover backup verify home', /a sample of \S+ restores/)
      await awaitOutput(one, `ls -A ${REPOSITORY}/locks | wc -l`, /^0 /)
      await awaitOutput(one, 'drover get volumes', /the coordinator and two\./)
    })

    test('plain restic restores a volume from the copy on a host, with the recovery key', async () => {
      const two = site.lab.host('two')
      await two.writeFile('/root/recovery.key', key)
      await two.writeFile('/usr/local/bin/age', readFileSync('/usr/bin/age'), 0o755)
      await two.writeFile('/usr/local/bin/restic', readFileSync(restic ?? ''), 0o755)
      const guide = readFileSync(new URL('../../docs/guides/volumes.md', import.meta.url), 'utf8')
      await runOn(
        two,
        /```sh\n([^`]*age -d[^`]*)```/.exec(guide)?.[1]?.concat('restic --no-lock check --read-data') ??
          'false',
      )
      expect(await two.readFile('/root/restored/volume/plain.txt')).toBe('plain\n')
    })

    test('after its host is destroyed, replacing it restores every committed row', async () => {
      const laptop = createLaptop(site.lab, { home: join(site.work, 'home'), k3s: site.k3s })
      await copyKubeconfig(one, laptop)
      applications = await deployApplications({ lab: site.lab, laptop }, 'two')
      await addRows(1001, 2000)
      await awaitOutput(one, 'drover volume backup home', /^(?!.*wasn't).*backed up/)
      await addRows(2001, 2001)
      await site.lab.host('two').powerCut()
      const three = await site.addHost('three')
      await enrolHosts(one, [three])
      await preloadImages(three, images)
      await awaitOutput(one, 'k3s kubectl get nodes', /two NotReady/)
      await awaitOutput(
        one,
        'drover replace host two --with three',
        /\S+ loses the writes since .*, \d+ \w+ ago, and is restored on/,
      )
      await runOnTerminal(one, 'drover replace host two --with three', [[/Approve this plan/, 'y']])
      expect(await checkApplications(applications)).toEqual([])
      expect(await rowsIn()).toEqual(['2000|2001000', '2000|2001000'])
      expect(await inPod(one, FILES, FINGERPRINT)).toBe(fingerprint)
    }, 900_000)

    test('after all machines are lost, every committed row comes back from S3', async () => {
      const endpoint = await startLabS3(site.lab, weed ?? '', join(site.work, 's3'))
      const withEndpoint = (snippet: string) =>
        guideCommand(snippet).replace('https://s3.example.com', endpoint)
      await one.writeFile('/root/s3.env', S3_CREDENTIALS_FILE)
      await runOn(one, withEndpoint('target add'))
      await addRows(2001, 3000)
      await drover('volume backup home')
      await takeBackups(one)
      await awaitOutput(one, 'drover get volumes', /three and offsite\./)
      await awaitOutput(one, 'drover backup target list -o json', /"pending": 0/)
      await Promise.all([one.powerCut(), site.lab.host('three').powerCut()])
      const four = await site.addHost('four')
      await Promise.all([installDrover(site, four), preloadImages(four, images)])
      await four.writeFile('/root/s3.env', S3_CREDENTIALS_FILE)
      await recoverCoordinator(
        four,
        key,
        withEndpoint('coordinator restore --recovery-key-file recovery.key \\'),
      )
      await Promise.all([importK3s(site, four), importRestic(four, restic ?? ''), enrolHosts(four, [four])])
      const restore = 'drover restore home --latest --onto four --without three --confirm home --wait'
      expect(await runOn(four, `${restore} || echo "exit $?"`)).toMatch(
        /has left shop\/scratch without a volume\nNext: drover volume restore home shop\/scratch --empty\nexit 3/,
      )
      await runOn(four, 'drover volume restore home shop/scratch --empty --yes --wait')
      await copyKubeconfig(four, applications.laptop)
      // A script that was written for an earlier release does this next.
      await runOn(four, 'drover volume restore home --lost --yes --wait')
      expect(await checkApplications(applications)).toEqual([])
      expect(await rowsIn(four)).toEqual(['3000|4501500', '3000|4501500'])
      expect(await inPod(four, FILES, FINGERPRINT)).toBe(fingerprint)
    }, 1_200_000)
  },
)
