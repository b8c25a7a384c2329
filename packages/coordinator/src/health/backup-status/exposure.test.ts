import { enrolThreeServersAndWorker, LARGE_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { buildClaim } from '@drover/test/kit/coordinator/volume-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite(enrolThreeServersAndWorker)
const { api } = useBackups(fixture)

it.each([
  { claims: [], text: 'Nothing would be lost', seconds: '0' },
  { claims: [buildClaim('data')], text: 'Losing node-2 would lose all data of 1 volume', seconds: '+Inf' },
])(
  'with three servers and $claims.length claims, the summary and the metric say: $text',
  async ({ claims, text, seconds }) => {
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
    for (const { id } of fixture.site.hosts)
      enableInspections(fixture.coordinator, id, (topic) =>
        topic === 'claims' ? { claims, hasMore: false, hasStopped: false } : { missing: [] },
      )
    expect((await api('GET /api/v1/backup-status?cluster=home')).text).toContain(text)
    expect((await api('GET /metrics')).text).toContain(
      `drover_data_at_risk_seconds{cluster="home",loss="host"} ${seconds}\n`,
    )
  },
)
