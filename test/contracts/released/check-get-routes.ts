import type { FleetState } from '../../../packages/coordinator/src/fleet/state/fleet-state.ts'
import type { TestResponse } from '../../kit/coordinator/call-api.ts'
import { type ReleasedApiSchemas, schemaErrors } from './released-api.ts'

/** Calls a release's GET routes. Returns what doesn't match its schemas, and the share that answered with 200. */
export const checkGetRoutes = async (
  api: ReleasedApiSchemas,
  { runs, hosts }: FleetState,
  get: (path: string) => Promise<TestResponse>,
) => {
  const run = runs.get('home')
  const host = [...hosts.values()].find(({ state }) => state === 'active')
  const faults: string[] = []
  let served = 0
  for (const template of api.getPaths) {
    const path = template
      .replace('clusters/{name}', 'clusters/home')
      .replace('hosts/{name}', `hosts/${host.name}`)
      .replace('templates/{name}', 'templates/shops')
      .replace('runs/{id}', `runs/${run.id}`)
      .replace('forecasts/{id}', `forecasts/${run.planId}`)
    const { status, text } = await get(path)
    const schema = status === 200 ? api.responseSchema(`get ${template}`) : api.schema('Problem')
    faults.push(...schemaErrors(schema, text).map((fault) => `${path} ${fault}`))
    served += Number(status === 200)
  }
  return { faults, servedShare: served / api.getPaths.length }
}
