import { type Message } from '@drover/protocol'
import type { TestCoordinator } from './coordinator.ts'

/** An API request in a test. The Host header defaults to an address that the coordinator advertises. */
export type TestRequest = {
  readonly token?: string
  readonly body?: unknown
  /** The exact bytes to send, instead of `body`. */
  readonly raw?: string | Buffer
  readonly headers?: Readonly<Record<string, string>>
  /** The client's address. */
  readonly from?: string | undefined
}
/** An API response in a test. `json` is empty if the body isn't JSON. */
export type TestResponse = {
  readonly status: number
  readonly json: Readonly<Record<string, unknown>>
  readonly text: string
  readonly headers: Readonly<Record<string, unknown>>
}

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** Sends a request through the real app, without a socket. */
export const callApi = async (
  coordinator: TestCoordinator,
  line: `${Method} ${string}`,
  options: TestRequest = {},
): Promise<TestResponse> => {
  const [method, url] = line.split(' ') as [Method, string]
  const payload = options.raw ?? (options.body === undefined ? undefined : JSON.stringify(options.body))
  const headers = {
    host: '10.0.0.1:8443',
    ...(options.token === undefined ? {} : { authorization: `Bearer ${options.token}` }),
    ...(payload === undefined ? {} : { 'content-type': 'application/json' }),
    ...options.headers,
  }
  const response = await coordinator.app.inject({
    method,
    url,
    headers,
    ...(options.from === undefined ? {} : { remoteAddress: options.from }),
    ...(payload === undefined ? {} : { payload }),
  })
  return {
    status: response.statusCode,
    json: parse(response.body),
    text: response.body,
    headers: response.headers,
  }
}

/**
 * Strips the formatted text from messages, because tests compare them by code and arguments. The text remains
 * in `TestResponse.text`.
 */
const withoutText = (_key: string, value: unknown): unknown => {
  const { code, args, text } = (value ?? {}) as Partial<Message>
  return code === undefined || args === undefined || text === undefined ? value : { code, args }
}

const parse = (text: string): TestResponse['json'] => {
  try {
    return JSON.parse(text, withoutText) as TestResponse['json']
  } catch {
    return {}
  }
}
