import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { S3_CREDENTIALS_FILE, startLabS3 } from './drover/lab-s3.ts'
import {
  awaitCopiesOn,
  createHomeCluster,
  enrolHosts,
  guideCommand,
  importK3s,
  installDrover,
  openRecoveryLab,
  readObjects,
  recoverCoordinator,
  type RecoveryLab,
  restoreClusterOnto,
  runOn,
  takeBackups,
  writeObjects,
} from './drover/recovery-story.ts'
import { runOnTerminal } from './drover/terminal.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const OBJECTS = 25
const weed = findS3Tool('weed')

/** A cluster with objects in it, and what must survive of it. */
type Story = { site: RecoveryLab; one: Host; two: Host; key: string; objects: readonly object[] }

const begin = async (story: Story, name: string, spec: string): Promise<void> => {
  story.site = await openRecoveryLab(name, ['one', 'two'])
  process.stdout.write(`${name}: on ${story.site.k3s.description}\n`)
  ;[story.one, story.two] = [story.site.lab.host('one'), story.site.lab.host('two')]
  story.key = await createHomeCluster(story.site, spec)
  await writeObjects(story.one, OBJECTS)
  story.objects = await readObjects(story.one)
  expect(story.objects).toHaveLength(2 * OBJECTS)
}

const outputMatching = (host: Host, command: string, pattern: RegExp): Promise<true> => {
  const saw = async (): Promise<string> => (await host.sh(`${command} 2>&1`)).stdout
  return until(`${command} to match ${String(pattern)}`, async () => pattern.test(await saw()) || null, {
    limitMs: 120_000,
    saw,
  })
}

const copyOf = (id: string): string => `/var/lib/drover/backups/*/clusters/*/${id}.tar.age`

/** Follows the guide and then RESTORE.txt on a new host without Drover. Returns its objects after a reboot. */
const restoreByHand = async ({ site, two, key }: Story, id: string): Promise<readonly object[]> => {
  const host = await site.addHost('bare')
  const archive = (await two.must(`ls ${copyOf(id)}`)).trim()
  await host.writeFile('/root/BACKUP.tar.age', readFileSync(join(two.root, archive)))
  await host.writeFile('/root/recovery.key', key)
  await host.writeFile('/usr/local/bin/age', readFileSync('/usr/bin/age'), 0o755)
  await host.writeFile('/usr/local/bin/k3s', readFileSync(site.k3s.path), 0o755)
  // A kubelet needs the additions that the lab makes to k3s's units.
  if (site.k3s.isReal) await host.writeFile('/etc/rancher/k3s/config.yaml', 'disable-agent: true\n')
  const lines = (await runOn(host, guideCommand('age -d'))).split('\n')
  await runOn(host, lines.filter((line) => line.startsWith('    ')).join('\n'))
  await host.reboot()
  await host.must('systemd-run -p Delegate=yes k3s server')
  await outputMatching(host, 'k3s kubectl get nodes', /^one /m)
  const objects = await readObjects(host)
  await host.powerCut()
  return objects
}

describe.skipIf(skipOrFail())('the machine with the coordinator and the only server is lost', () => {
  const story = {} as Story
  let ids: Awaited<ReturnType<typeof takeBackups>>
  beforeAll(async () => {
    await begin(story, 'lost-machine', 'firewall: { admins: [10.0.0.2/32] }\n')
    ids = await takeBackups(story.one)
    await awaitCopiesOn(story.two, ids)
  })
  afterAll(() => story.site.close())

  test("the agent's host lists its backups without installing anything", async () => {
    await story.two.writeFile('/root/listing.key', story.key, 0o600)
    expect(await runOn(story.two, 'drover-coordinator restore --key listing.key --list')).toContain(
      ids.cluster,
    )
    await story.two.must('rm listing.key; test ! -e /opt/drover-coordinator')
  })

  test("the coordinator is recovered on the agent's host with the pasted key, and offers the restore", async () => {
    await story.one.powerCut()
    const output = await runOnTerminal(story.two, 'drover-coordinator restore', [
      [/paste/i, story.key],
      [/on this machine\? \[y\/N]/, 'y'],
      [/permanently lost, run .* now\?/, 'y'],
      [/now\?[^]*type/i, 'home'],
      [/pruning back on\? \[y\/N]/, 'n'],
    ])
    expect(output).not.toContain('AGE-SECRET-KEY-1')
    expect(output).toContain(`The coordinator is running at https://${story.two.address}:8443`)
    expect(output).toContain(guideCommand('--onto two'))
    const { admin, stranger } = story.site.lab
    const reach = [
      'curl',
      '-ks',
      '-m',
      '3',
      '--noproxy',
      '*',
      `https://${story.two.address}:8443/api/v1/health`,
    ]
    expect([(await admin.exec(reach)).code, (await stranger.exec(reach)).code === 0]).toEqual([0, false])
  })

  test('the cluster is restored onto that host with every object', async () => {
    await outputMatching(story.two, 'drover get runs | head -2', / done /)
    expect(await readObjects(story.two)).toEqual(story.objects)
    expect(await runOn(story.two, 'drover recovery')).not.toContain('refuse orders')
    await runOn(story.two, `${guideCommand('recovery confirm')} --yes`)
    await outputMatching(story.two, 'k3s kubectl get nodes', /^two +Ready/m)
  })

  test('the old coordinator stops when its machine comes back', async () => {
    const { one, two } = story
    await one.boot()
    await outputMatching(
      one,
      'drover recovery',
      /Another coordinator has taken over at https:\/\/10\.0\.0\.12/,
    )
    expect(await readObjects(two)).toEqual(story.objects)
    await one.powerCut()
  })

  test('a backup of SQLite restores by hand with age, tar and k3s', async () => {
    expect(await restoreByHand(story, ids.cluster)).toEqual(story.objects)
  })
})

describe.skipIf(skipOrFail() || weed === null)('a whole site with etcd and an S3 target is lost', () => {
  const story = {} as Story
  let ids: Awaited<ReturnType<typeof takeBackups>>
  let endpoint = ''
  const withEndpoint = (snippet: string): string =>
    guideCommand(snippet).replace('https://s3.example.com', endpoint)

  beforeAll(async () => {
    await begin(story, 'lost-site', 'datastore: etcd\n')
    endpoint = await startLabS3(story.site.lab, weed ?? '', join(story.site.work, 's3'))
    await story.one.writeFile('/root/s3.env', S3_CREDENTIALS_FILE)
    await runOn(story.one, withEndpoint('target add'))
    ids = await takeBackups(story.one)
    await awaitCopiesOn(story.two, ids)
    await until('the uploads', async () => {
      const json = await story.one.must('drover backup target list -o json')
      const [target] = z.array(z.object({ pending: z.int(), backups: z.int() })).parse(JSON.parse(json))
      return (target?.pending === 0 && target.backups > 1) || null
    })
  })
  afterAll(() => story.site.close())

  test('a backup of etcd restores by hand with age, tar and k3s', async () => {
    expect(await restoreByHand(story, ids.cluster)).toEqual(story.objects)
  })

  test('a drill passes on the copy in S3, and fails on a copy that was tampered with', async () => {
    const { one, two } = story
    expect(await runOn(one, guideCommand('backup verify'))).toContain('The backup from offsite restores')
    await two.must(`printf tampered | dd of="$(ls ${copyOf(ids.cluster)})" bs=1 seek=5000 conv=notrunc`)
    const failed = await one.sh(`drover backup verify home --backup ${ids.cluster} --from two 2>&1`)
    expect(failed).toMatchObject({ code: 1, stdout: expect.stringMatching(/checksum|changed/) as string })
  })

  test('a new machine recovers the coordinator from S3, and then the cluster with every object', async () => {
    const { site } = story
    await Promise.all([story.one.powerCut(), story.two.powerCut()])
    const three = await site.addHost('three')
    await installDrover(site, three)
    await three.writeFile('/root/s3.env', S3_CREDENTIALS_FILE)
    const output = await recoverCoordinator(
      three,
      story.key,
      withEndpoint('coordinator restore --recovery-key-file recovery.key \\'),
    )
    expect(output).toMatch(/add a host to restore it onto[^]*drover artifacts import/)
    await Promise.all([importK3s(site, three), enrolHosts(three, [three])])
    await restoreClusterOnto(three, three)
    expect(await readObjects(three)).toEqual(story.objects)
  })

  test('the coordinator moves to another machine through a folder, and its host is told the address', async () => {
    const three = story.site.lab.host('three')
    const four = await story.site.addHost('four')
    await runOn(three, `${guideCommand('drover-coordinator export')}\ntar cf move.tar drover-move`)
    await installDrover(story.site, four)
    await four.writeFile('/root/move.tar', readFileSync(join(three.root, 'root/move.tar')))
    await four.must('tar xf move.tar')
    const output = await recoverCoordinator(four, story.key, guideCommand('--from drover-move'))
    await runOn(three, /sudo (\S+ \S+ connect \S+)/.exec(output)?.[1] ?? 'false')
    const moved = await runOn(three, `drover recovery connect https://${four.address}:8443`)
    expect(moved).toContain('now uses the coordinator')
    await outputMatching(three, 'drover get hosts', /^three +active +connected/m)
  })
})
