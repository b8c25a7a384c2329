import { formatMessage } from '@drover/protocol'
import { planFindingsOf, useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const { advanceSeconds, api, takeSnapshot } = useBackups(fixture)

/** Deletes a cluster that has two snapshots. Returns what the plan says, and what the server is told to keep. */
const deleteCluster = async ({ refusesUploads }: { refusesUploads: boolean }): Promise<unknown[]> => {
  await fixture.startRun()
  await fixture.until('done')
  const [server] = fixture.site.hosts
  if (refusesUploads)
    server.script = ({ kind }) => (kind === 'snapshot.copy' ? { code: 'order.policy' } : null)
  takeSnapshot('first', [server], fixture.coordinator.clock.now() - 60_000)
  takeSnapshot('second', [server])
  await advanceSeconds(6)
  const plan = await api('POST /api/v1/clusters/home/deletion', { confirm: 'home' })
  await fixture.approve(plan)
  await advanceSeconds(6)
  return [
    planFindingsOf(plan)
      .filter(({ code }) => code.startsWith('finding.snapshots-'))
      .map(formatMessage),
    server.ledger.find(({ kind }) => kind === 'k3s.uninstall')?.params,
  ]
}

it("a deleted cluster's snapshots go from its server if they have backups", async () => {
  expect(await deleteCluster({ refusesUploads: false })).toMatchObject([
    [expect.stringMatching(/^this deletes 2 snapshots of home from node-1/)],
    { keptSnapshots: [] },
  ])
})

it('without a backup, the newest snapshot stays, and the plan warns of that', async () => {
  expect(await deleteCluster({ refusesUploads: true })).toMatchObject([
    [
      expect.stringMatching(/^this deletes 1 snapshot of/),
      expect.stringMatching(/the only copy: \S+\/second$/),
    ],
    { keptSnapshots: ['second'] },
  ])
})
