import { openDroverLab } from '../test/lab/drover/drover-lab.ts'
import { createReleaseBuilder, offerRelease } from '../test/lab/drover/next-release.ts'
import { until } from '../test/lab/until.ts'
import { type BenchRow, formatMegabytes } from './row.ts'

/** Measures all that a lab host's network interfaces receive while its Drover agent is updated. */
export const measureAgentUpdate = async (): Promise<readonly BenchRow[]> => {
  const site = await openDroverLab({
    name: `bench-update-${String(process.pid)}`,
    hosts: ['one'],
    isReal: false,
  })
  try {
    const host = site.lab.host('one')
    const received = async (): Promise<number> =>
      Number(await host.must('awk \'NR > 2 && $1 != "lo:" { sum += $2 } END { print sum }\' /proc/net/dev'))
    await site.must(['release-key', 'create'])
    const beforeJoin = await received()
    await site.enrol(host, (await site.must(['join-command', '-q'])).trim())
    const joined = (await received()) - beforeJoin
    const next = await (await createReleaseBuilder(site.adminDir))('99.0.0')
    await offerRelease(site, next)
    const upgrade = ['upgrade', 'agents', '--release', next.folder]
    await until(
      'the host',
      async () => (await site.must([...upgrade, '--dry-run', '-o', 'json'])).includes('"ready"') || null,
    )
    const before = await received()
    await site.must([...upgrade, '--yes', '--wait'], { timeoutMs: 300_000 })
    const updated = (await received()) - before
    return [
      { name: 'received by a host for the join command', value: formatMegabytes(joined / 1e6) },
      {
        name: 'received by a host for an update without a new Node',
        value: `${(updated / 1e6).toFixed(2)} MB`,
        limit: '<= 3 MB',
      },
    ]
  } finally {
    await site.close()
  }
}
