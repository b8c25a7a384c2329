import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { verifyBackup } from '../../../packages/coordinator/src/backups/snapshots/open-backup.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { checkGetRoutes } from './check-get-routes.ts'
import { readReleasedApiSchemas } from './released-api.ts'
import { unpackReleaseFixture } from './unpack.ts'

it.each([
  ['f833f116', 'edge-2'],
  ['a8c18f6a', 'edge-2'],
  ['a269406f', 'edge-2'],
  ['f9347dec', 'shop-3'],
  ['c1ff59b9', 'kiosk-1'],
  ['5977d934', 'busy'],
])('the data of %s opens, and is served as the openapi.json of 0.41.0 says', async (commit, lastCluster) => {
  const home = unpackReleaseFixture('.', `coordinator-home-${commit}.tar.gz`)
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const coordinator = await startTestCoordinator({ root: join(home, 'coordinator') })
  onTestFinished(() => coordinator.stop())
  const { context } = coordinator
  await coordinator.plan()
  expect([...context.state.clusters.keys()]).toEqual(expect.arrayContaining(['home', lastCluster]))
  expect(context.state.backups.size).toBeGreaterThan(1)
  for (const backup of context.state.backups.values()) await verifyBackup(context, backup)

  const api = readReleasedApiSchemas('5977d934')
  const token = await coordinator.token('admin')
  const headers = { host: new URL(context.settings.advertise[0]).host }
  const { faults, servedShare } = await checkGetRoutes(api, context.state, (path) =>
    callApi(coordinator, `GET ${path}`, { token, headers }),
  )
  expect(faults).toEqual([])
  expect(servedShare).toBeGreaterThan(0.7)
  expect(coordinator.lines.filter(({ level }) => level === 'error')).toEqual([])
})
