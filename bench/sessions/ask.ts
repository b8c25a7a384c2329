// API client for the history benchmark. It runs in its own process, as the `drover` CLI does.
import { Agent, request } from 'node:https'
import type { ApiTimingJob, ResponseTimes } from './messages.ts'

const agent = new Agent({ keepAlive: true })

const timeRequest = ({ place: endpoint, path }: ApiTimingJob): Promise<number> =>
  new Promise((resolve, reject) => {
    const startedAt = performance.now()
    const headers = { authorization: `Bearer ${endpoint.api}` }
    const job = request(
      `${endpoint.url}${path}`,
      { agent, headers, rejectUnauthorized: false },
      (response) => {
        if (response.statusCode !== 200) reject(new Error(`${path}: ${String(response.statusCode)}`))
        response.resume().once('end', () => resolve(performance.now() - startedAt))
      },
    )
    job.once('error', reject).end()
  })

const measure = async (job: ApiTimingJob): Promise<void> => {
  const ms: number[] = []
  for (let time = 0; time < job.times; time += 1) ms.push(await timeRequest(job))
  const times: ResponseTimes = { ms: ms.toSorted((a, b) => a - b) }
  process.send?.(times)
}

process.on('message', (job: ApiTimingJob) => {
  measure(job).catch((error: unknown) => {
    throw error
  })
})
