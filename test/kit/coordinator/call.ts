import { type Said } from '@drover/protocol'
import type { TestCoordinator } from './coordinator.ts'

/** An API request in a test. The Host header defaults to an address that the coordinator advertises. */
export type TestCall = {
  readonly token?: string
  readonly body?: unknown
  /** The exact bytes to send, instead of `body`. */
  readonly raw?: string | Buffer
  readonly headers?: Readonly<Record<string, string>>
}
/** An API response in a test. `json` is empty if the body isn't JSON. */
export type TestAnswer = {
  readonly status: number
  readonly json: Readonly<Record<string, unknown>>
  readonly text: string
  readonly headers: Readonly<Record<string, unknown>>
}

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** Sends a request through the real app, without a socket. */
export const call = async (
  coordinator: TestCoordinator,
  line: `${Method} ${string}`,
  about: TestCall = {},
): Promise<TestAnswer> => {
  const [method, url] = line.split(' ') as [Method, string]
  const payload = about.raw ?? (about.body === undefined ? undefined : JSON.stringify(about.body))
  const headers = {
    host: '10.0.0.1:8443',
    ...(about.token === undefined ? {} : { authorization: `Bearer ${about.token}` }),
    ...(payload === undefined ? {} : { 'content-type': 'application/json' }),
    ...about.headers,
  }
  const answer = await coordinator.app.inject({
    method,
    url,
    headers,
    ...(payload === undefined ? {} : { payload }),
  })
  return { status: answer.statusCode, json: parse(answer.body), text: answer.body, headers: answer.headers }
}

/**
 * Strips the formatted text from messages, because tests compare them by code and arguments. The text remains
 * in `TestResponse.text`.
 */
const withoutText = (_key: string, value: unknown): unknown => {
  const { code, args, text } = (value ?? {}) as Partial<Said>
  return code === undefined || args === undefined || text === undefined ? value : { code, args }
}

const parse = (text: string): TestAnswer['json'] => {
  try {
    return JSON.parse(text, withoutText) as TestAnswer['json']
  } catch {
    return {}
  }
}
