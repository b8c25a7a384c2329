import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const OTHER_BUILD = '0.8.0-000000000000'

describe.skipIf(skipOrFail())('the release key with drover up and drover add host', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-update-ssh-'))
  let lab: Lab
  let laptop: Laptop
  let one: Host
  let release: string

  const currentRelease = (): Promise<string> => one.must('readlink /opt/drover/current')
  const pretendOtherBuild = async (): Promise<void> => {
    await one.must(`cd /opt/drover; systemctl stop drover-agent; rm -rf releases/${OTHER_BUILD}
mv "$(readlink current)" releases/${OTHER_BUILD}; ln -sfn releases/${OTHER_BUILD} current; systemctl start drover-agent`)
    const isListed = async () =>
      (await laptop.sh('drover upgrade agents --dry-run')).stdout.includes(OTHER_BUILD)
    await until('the other build', async () => (await isListed()) || null)
  }

  beforeAll(async () => {
    const k3s = await prepareK3sBinary(work)
    const hosts = [{ name: 'one', node: !k3s.isReal, k3sReal: k3s.isReal }]
    lab = await openLab({ name: `update-ssh-${String(process.pid)}`, hosts })
    one = lab.host('one')
    const folder = await ensureSharedReleaseBuild(join(work, 'out'))
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release: folder })
    await laptop.trust(one)
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test('drover up pins a key that is older than the coordinator, and sends only its public half', async () => {
    await laptop.must('drover release-key create')
    await laptop.must(`drover up root@10.0.0.11 -y ${laptop.k3sOptions}`)
    expect(await one.must('cat /etc/drover/release-key')).toBe(await laptop.must('drover release-key show'))
    const secret = (await laptop.must('grep ^drvrs1_ .config/drover/release-key')).trim()
    expect(
      (await one.exec(['grep', '-rqF', secret, '/var/lib/drover-coordinator', '/etc/drover'])).code,
    ).toBe(1)
    release = await currentRelease()
  })

  test("the command's own copy is signed, on the coordinator's own host too", async () => {
    await pretendOtherBuild()
    expect(await laptop.must('drover upgrade agents -y --wait')).toMatch(/your copy in[^]*1 host updated/)
    expect(await currentRelease()).toBe(release)
  })

  test('without a key, drover add host updates over ssh; with one, it pins it', async () => {
    await laptop.must('mv .config/drover/release-key key')
    await one.must('rm /etc/drover/release-key')
    await pretendOtherBuild()
    expect(await laptop.must('drover add host root@10.0.0.11')).toContain("It now runs the coordinator's")
    expect(await currentRelease()).toBe(release)
    await laptop.must('DROVER_RELEASE_KEY_FILE=new drover release-key create')
    await laptop.must('DROVER_RELEASE_KEY_FILE=new drover add host root@10.0.0.11')
    expect(await one.must('cat /etc/drover/release-key')).toBe(
      await laptop.must('DROVER_RELEASE_KEY_FILE=new drover release-key show'),
    )
  })
})
