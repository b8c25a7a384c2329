import { gunzipSync } from 'node:zlib'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const site = useSite()

it('a stored plan is still served after the code of one of its findings has been removed', async () => {
  const { coordinator, admin: token } = site
  const { db } = coordinator.context
  const body = { spec: SMALL_SPEC }
  const planned = await callApi(coordinator, 'POST /api/v1/clusters/home/forecast', { token, body })
  const { bytes } = await db.selectFrom('forecast').select('bytes').executeTakeFirstOrThrow()
  const said = { code: 'finding.removed', args: { host: 'one' } }
  const stored = JSON.parse(gunzipSync(bytes).toString()) as object
  const plan = { ...stored, findings: [{ level: 'note', said, on: [] }] }
  await db
    .updateTable('forecast')
    .set({ bytes: Buffer.from(JSON.stringify(plan)) })
    .execute()

  const { json } = await callApi(coordinator, `GET /api/v1/forecasts/${String(planned.json['id'])}`, {
    token,
  })
  expect(json).toMatchObject({ findings: [{ said }] })
})
