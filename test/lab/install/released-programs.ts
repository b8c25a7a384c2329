import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { prepareK3sBinary } from '../drover/k3s-binary.ts'
import { ensureSharedReleaseBuild } from '../drover/release.ts'
import { openLab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { buildReleasedArchive } from './released-archive.ts'

const POLL = { timeout: 180_000, interval: 2000 }

/**
 * A released commit creates a cluster on host one, beside the free host two. Today's coordinator, from
 * /root/new, then takes over. The lab closes with the test.
 */
export const upgradeReleasedCoordinator = async (commit: string) => {
  const archive = await buildReleasedArchive(commit)
  if (archive === null) throw new Error(`this clone lacks ${commit}; run git fetch --unshallow`)
  const work = mkdtempSync(join(tmpdir(), 'drover-released-'))
  onTestFinished(() => rmSync(work, { recursive: true, force: true }))
  const k3s = await prepareK3sBinary(work)
  const hosts = ['one', 'two'].map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal }))
  const lab = await openLab({ name: `released-${String(process.pid)}`, hosts })
  onTestFinished(async () => {
    await lab.close()
  })

  const one = lab.host('one')
  const oldCli = (line: string) => one.must(`old/node old/drover.cjs ${line}`, { timeoutMs: 600_000 })
  const onlineHosts = async () =>
    (JSON.parse(await oldCli('get hosts -o json')) as { online: boolean }[]).filter(({ online }) => online)
  const apply = async (agents: string) => {
    const spec = `cluster: home\nk3s: { version: ${k3s.version} }\nservers: { names: [one] }\n${agents}\n`
    await one.writeFile('/root/home.yaml', spec)
    await expect.poll(onlineHosts, POLL).toHaveLength(2)
    await oldCli('apply -f home.yaml --yes --wait')
  }

  await one.writeFile('/root/old.tar.gz', readFileSync(archive))
  await one.writeFile('/root/k3s', readFileSync(k3s.path), 0o755)
  await one.must(`mkdir old; tar -xzf old.tar.gz -C old --strip-components=1
    old/install-coordinator.sh; drover init --advertise https://${one.address}:8443`)
  await oldCli('release-key create')
  for (const host of lab.hosts()) await host.must(await oldCli('join-command --quiet'))
  await oldCli(`artifacts import k3s --version ${k3s.version}`)
  await apply('')

  cpSync(await ensureSharedReleaseBuild(join(work, 'out')), join(one.root, 'root/new'), {
    recursive: true,
  })
  await one.must('new/install-coordinator.sh; cmp new/VERSION /opt/drover-coordinator/current/VERSION')
  return { lab, one, oldCli, apply }
}

/** A released commit's CLI and Drover agents add a host, restore a snapshot and delete the cluster. */
export const testReleasedPrograms = (...commits: readonly string[]): void =>
  test.skipIf(skipOrFail()).each(commits)(
    'the programs of %s work',
    { timeout: 1_200_000 },
    async (commit) => {
      const { lab, one, oldCli, apply } = await upgradeReleasedCoordinator(commit)
      await apply('agents: { names: [two] }')
      expect(await oldCli('status home')).toContain('two')
      await one.must('k3s kubectl create namespace before')
      await oldCli('snapshot create home --wait')
      await one.must('k3s kubectl create namespace after')
      await oldCli('restore home --latest --confirm home --wait')
      const namespaces = await one.must('k3s kubectl get namespaces -o name')
      expect(namespaces.match(/before|after/g)).toEqual(['before'])
      await oldCli('delete cluster home --confirm home --wait')
      for (const host of lab.hosts()) {
        await host.must('test ! -e /usr/local/bin/k3s')
        expect(await host.readFile('/opt/drover/current/VERSION')).toBe(
          await one.readFile('/root/old/VERSION'),
        )
      }
    },
  )
