import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { deleteExpiredRows } from '../../../packages/coordinator/src/clusters/prune-history.ts'
import { runCliAgainst } from '../../kit/cli/connected-io.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { connectAllHosts, SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { useSite } from '../../kit/coordinator/use-site.ts'

const DAY_MS = 86_400_000
const fixture = useSite()

const drover = async (...argv: string[]) =>
  runCliAgainst(
    {
      coordinator: fixture.coordinator,
      token: await fixture.coordinator.token('operator', { cluster: 'home' }),
    },
    argv,
  )
const writeSpec = (name: string, more: string): string => {
  const file = join(fixture.coordinator.root, name)
  writeFileSync(file, `${SMALL_SPEC}${more}\n`)
  return file
}
const plan = async (file: string): Promise<string> =>
  (JSON.parse((await drover('plan', '-f', file, '-o', 'json')).out) as { id: string }).id
const passDays = async (days: number): Promise<void> => {
  fixture.coordinator.clock.advance(days * DAY_MS)
  await connectAllHosts(fixture.coordinator, fixture.site)
  await deleteExpiredRows(fixture.coordinator.context, { pause: 0 })
}

it('a dry run survives 29 days, later plans and a restart, and is approved only with its own spec file', async () => {
  await fixture.startRun()
  await fixture.until('done')
  const reviewed = writeSpec('a.yaml', 'options: { disable: [traefik] }')
  const other = writeSpec('b.yaml', '# other')
  const id = await plan(reviewed)
  const otherId = await plan(other)
  await passDays(1)
  expect(
    (await drover('apply', '-f', writeSpec('c.yaml', 'options: { disable: [servicelb] }'))).err,
  ).toContain('waiting for approval')
  const { root, clock, stop } = fixture.coordinator
  await stop()
  fixture.coordinator = await startTestCoordinator({ root, clock })
  await passDays(28)
  expect(await drover('approve', id, '-f', other)).toMatchObject({
    code: 3,
    err: expect.stringContaining('another spec') as string,
  })
  expect(await drover('approve', id, '-f', reviewed)).toMatchObject({ code: 0, err: '' })
  expect((await drover('approve', otherId)).err).toMatch(/has approved another plan for home[^]*Plan again/)
  await passDays(2)
  expect((await drover('approve', otherId)).err).toContain('deleted after 30 days')
})
