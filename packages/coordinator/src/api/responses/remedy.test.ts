import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { ERRORS } from '@drover/protocol'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { rewriteRemedyForApi } from './remedy.ts'

describe('rewriteRemedyForApi', () => {
  it("rewriteRemedyForApi replaces a CLI command in an error's advice with the equivalent route", () => {
    expect(rewriteRemedyForApi('Fix what it names, then run `drover retry`.')).toBe(
      'Fix what it names, then send `POST /api/v1/runs/:id/retry`.',
    )
    expect(
      rewriteRemedyForApi('Run `drover get clusters` or a similar list to see what exists.', 'host.read'),
    ).toBe('Send `GET /api/v1/hosts` or a similar list to see what exists.')
    expect(rewriteRemedyForApi('Run `drover get clusters` or a similar list to see what exists.')).toBe(
      'Send `GET /openapi.json` or a similar list to see what exists.',
    )
  })

  it('rewriteRemedyForApi keeps a CLI command only when no route is equivalent', () => {
    const left = Object.values(ERRORS).flatMap(
      ({ remedy }) => rewriteRemedyForApi(remedy).match(/\bdrover [a-z]+/g) ?? [],
    )
    // An update is signed by the CLI.
    expect([...new Set(left)].toSorted()).toEqual(['drover init', 'drover login', 'drover upgrade'])
  })
})

describe('remedy in an error response', () => {
  const fixture = useSite()

  it("an error's suggested fix names API routes for curl, and commands for the CLI", async () => {
    const { app, context } = fixture.coordinator
    await app.listen({ host: '127.0.0.1', port: 0 })
    const { port } = app.server.address() as AddressInfo
    const remedy = async (agent: Readonly<Record<string, string>>): Promise<unknown> => {
      const headers = { authorization: `Bearer ${fixture.admin}`, ...agent }
      const asked = request({
        host: '127.0.0.1',
        port,
        path: '/api/v1/hosts/nobody',
        ca: context.keys.tlsCertificate,
        headers,
      })
      const [answer] = (await once(asked.end(), 'response')) as [IncomingMessage]
      return ((await json(answer)) as { readonly remedy: unknown }).remedy
    }
    expect(await remedy({ 'user-agent': 'curl/8.5.0' })).toBe(
      'Send `GET /api/v1/hosts` or a similar list to see what exists.',
    )
    expect(await remedy({})).toBe('Run `drover get clusters` or a similar list to see what exists.')
  })
})
