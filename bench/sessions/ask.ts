// API client for the benchmarks of lists. It runs in its own process, as the `drover` CLI does.
import { Agent, request } from 'node:https'
import { setTimeout as wait } from 'node:timers/promises'
import type { ApiTimingJob, ResponseTimes } from './messages.ts'

const agent = new Agent({ keepAlive: true })

const timeRequest = ({ place: endpoint, path }: ApiTimingJob): Promise<{ ms: number; bytes: number }> =>
  new Promise((resolve, reject) => {
    const startedAt = performance.now()
    const headers = { authorization: `Bearer ${endpoint.api}`, 'accept-encoding': 'gzip' }
    let bytes = 0
    const job = request(
      `${endpoint.url}${path}`,
      { agent, headers, rejectUnauthorized: false },
      (response) => {
        if (response.statusCode !== 200) reject(new Error(`${path}: ${String(response.statusCode)}`))
        response.on('data', (chunk: Buffer) => (bytes += chunk.length))
        response.once('end', () => resolve({ ms: performance.now() - startedAt, bytes }))
      },
    )
    job.once('error', reject).end()
  })

const measure = async (job: ApiTimingJob): Promise<void> => {
  const all: { ms: number; bytes: number }[] = []
  for (let time = 0; time < job.times; time += 1) {
    all.push(await timeRequest(job))
    if (job.pauseMs !== undefined) await wait(job.pauseMs)
  }
  const times: ResponseTimes = {
    ms: all.map(({ ms }) => ms).toSorted((a, b) => a - b),
    bytes: all.at(-1)?.bytes ?? 0,
  }
  process.send?.(times)
}

process.on('message', (job: ApiTimingJob) => {
  measure(job).catch((error: unknown) => {
    throw error
  })
})
