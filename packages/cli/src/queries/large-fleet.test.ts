import { buildOverviewCluster, buildTestOverview } from '@drover/test/kit/builders/overview.ts'
import { k3sStoppedOn } from '@drover/test/kit/cli/conditions.ts'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

// No route for a single cluster has an answer here, so a request for each cluster would fail.
const names = Array.from({ length: 400 }, (_, index) => `site-${String(index)}`)
const answers = {
  'GET /api/v1/clusters': names.map((name) => ({
    ...SAMPLE_CLUSTER,
    name,
    run: name === 'site-7' ? null : SAMPLE_CLUSTER.run,
  })),
  'GET /api/v1/live': {
    ...buildTestOverview(),
    clusters: names.map((name) =>
      buildOverviewCluster({ name, conditions: name === 'site-7' ? [k3sStoppedOn('s2')] : [] }),
    ),
  },
}

it('`drover status --check` of 400 clusters shows and names only the unhealthy one', async () => {
  const { code, said } = await runCliCommand(['status', '--check'], { answers })
  expect(said.out).toContain("399 clusters aren't shown. To list them all: drover get clusters")
  expect([code, said.err]).toEqual([3, expect.stringContaining("site-7 isn't healthy")])
})

it.each(['doctor', 'get conditions'])('`drover %s` of 400 clusters asks for a name', async (command) => {
  const { code, said } = await runCliCommand(command.split(' '), { answers })
  expect([code, said.err]).toEqual([2, expect.stringContaining(`drover ${command} site-0`)])
})
