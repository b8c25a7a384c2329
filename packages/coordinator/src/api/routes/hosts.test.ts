import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()

it("the host routes accept a host's ID as well as its name", async () => {
  const [{ id, name }] = fixture.site.hosts
  const request = (route: 'GET' | 'POST', path: string): ReturnType<typeof callApi> =>
    callApi(fixture.coordinator, `${route} /api/v1/hosts/${path}`, { token: fixture.admin })
  expect((await request('GET', id)).json).toMatchObject({ id, name })
  expect(await request('POST', `${id}/approve`)).toMatchObject({ status: 200, json: { name } })
  expect((await request('GET', 'h-aaaaaaaaaaaaaaaa')).status).toBe(404)
})
