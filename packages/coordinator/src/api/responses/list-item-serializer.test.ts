import { expect, it } from 'vitest'
import { callApi } from '../../../../../test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '../../../../../test/kit/coordinator/coordinator.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
} from '../../../../../test/kit/coordinator/scripted-host.ts'
import { createListItemSerializer } from './response-sender.ts'

it("a host's JSON is the same in the host list and the single-host route, also after the host changes", async () => {
  const coordinator = await startTestCoordinator()
  try {
    const host = makeScriptedHost({ name: 'one', ip: '10.0.0.2' })
    await enrolHost(coordinator, host)
    const token = await coordinator.token('viewer')
    const seen: string[] = []
    const compareResponses = async (): Promise<void> => {
      const one = await callApi(coordinator, 'GET /api/v1/hosts/one', { token })
      const list = await callApi(coordinator, 'GET /api/v1/hosts', { token })
      expect(list.json).toEqual([one.json])
      seen.push(one.text)
    }
    await compareResponses()
    await disconnectHost(coordinator, host)
    await compareResponses()
    await connectHost(coordinator, { ...host, ip: '10.0.0.3' })
    await compareResponses()
    expect(new Set(seen).size).toBe(3)
    expect(seen[2]).toContain('10.0.0.3')
  } finally {
    await coordinator.remove()
  }
})

it('the serializer validates whole items of the token list, and the cached fields of the host list', () => {
  expect(() => createListItemSerializer('token.list')?.({ id: 'token-1' })).toThrow(
    "doesn't match the schema",
  )
  expect(() => createListItemSerializer('host.list')?.({ inventory: { hardware: 5 } })).toThrow(
    "doesn't match the schema",
  )
  expect(createListItemSerializer('run.read')).toBeNull()
})
