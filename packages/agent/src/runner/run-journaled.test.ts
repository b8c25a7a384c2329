import { expect, it } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { loadSettings } from './run-journaled.ts'

it("steps try the coordinator's address that worked last, then the announced and the installed ones", async () => {
  const files: Readonly<Record<string, object>> = {
    '/etc/drover/agent.json': { urls: ['https://installed'] },
    '/var/lib/drover/enrolment.json': { endpoints: ['https://announced', 'https://last'] },
    '/var/lib/drover/coordinator.json': { url: 'https://last' },
  }
  const text = async (path: string) => (path in files ? JSON.stringify(files[path]) : null)
  const { coordinators } = await loadSettings({ files: { text } } as unknown as HostWriter)
  expect(coordinators).toEqual(['https://last', 'https://announced', 'https://installed'])
})
