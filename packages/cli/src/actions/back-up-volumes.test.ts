import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it } from 'vitest'
import { backUpAllVolumes } from './back-up-volumes.ts'

it("a backup of all volumes skips excluded claims, and returns those that can't be backed up", async () => {
  const idle = { reason: null, host: null, mode: null, progress: null, backups: [] }
  const volumes = ['excluded', 'not-covered', 'lost', 'deleted'].map((state) => ({
    ...idle,
    name: `shop/${state}`,
    state,
  }))
  const list = { cluster: 'home', error: null, recovering: false, copies: [], volumes }
  const io = createFakeIo({ answers: { 'GET /api/v1/clusters/home/volumes?refresh=true': list } })
  expect((await backUpAllVolumes(io, 'home')).map(({ state }) => state)).toEqual(['not-covered', 'lost'])
})
