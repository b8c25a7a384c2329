import { enrolThreeServersAndWorker, LARGE_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { runTask } from '../../fleet/task-runner.ts'
import { OLD_DATASTORES_TASK } from './old-datastores.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const { advanceSeconds, takeSnapshot } = useBackups(fixture)

it("a server's old datastores are deleted once its cluster has a backup, and not before", async () => {
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  const [server] = fixture.site.hosts
  Object.assign(server.facts, { oldDatastores: ['before-etcd-1'] })
  const tidied = async (): Promise<unknown[]> => {
    await advanceSeconds(3)
    await runTask(fixture.coordinator.context, OLD_DATASTORES_TASK)
    await advanceSeconds(1)
    return server.ledger.filter(({ kind }) => kind === 'snapshot.tidy').map(({ params }) => params)
  }
  expect(await tidied()).toEqual([])
  takeSnapshot('first', [server])
  expect(await tidied()).toMatchObject([{ oldDatastores: ['before-etcd-1'] }])
  // The host still reports it, as if its policy had denied the step.
  expect(await tidied()).toHaveLength(1)
})
