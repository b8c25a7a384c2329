import { call } from '@drover/test/kit/coordinator/call.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const world = useSite()

it('finds a host by its ID as well as its name', async () => {
  const [{ id, name }] = world.site.hosts
  const ask = (route: 'GET' | 'POST', path: string): ReturnType<typeof call> =>
    call(world.coordinator, `${route} /api/v1/hosts/${path}`, { token: world.admin })
  expect((await ask('GET', id)).json).toMatchObject({ id, name })
  expect(await ask('POST', `${id}/approve`)).toMatchObject({ status: 200, json: { name } })
  expect((await ask('GET', 'h-aaaaaaaaaaaaaaaa')).status).toBe(404)
})
