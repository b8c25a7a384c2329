import type { RouteInput } from '@drover/protocol/routes'
import { callApi, type TestRequest } from './call-api.ts'
import type { TestCoordinator } from './coordinator.ts'

/** Creates a sign-in link for the web page and returns its secret. */
export const createSignInLink = async (
  coordinator: TestCoordinator,
  token: string,
  body: RouteInput<'session.link'>['body'] = {},
): Promise<string> =>
  new URL(
    String((await callApi(coordinator, 'POST /api/v1/session-links', { token, body })).json['url']),
  ).hash.slice(1)

/** Signs in as the web page does, and returns the headers that it sends with each request. */
export const signIn = async (
  coordinator: TestCoordinator,
  token: string,
  body: RouteInput<'session.link'>['body'] = {},
): Promise<Required<Pick<TestRequest, 'headers'>>> => {
  const { json, headers } = await callApi(coordinator, 'POST /api/v1/session', {
    body: { link: await createSignInLink(coordinator, token, body) },
  })
  const [cookie = ''] = String(headers['set-cookie']).split(';')
  return {
    headers: {
      cookie: `other=1; ${cookie}`,
      'x-drover-key': String(json['key']),
      'sec-fetch-site': 'same-origin',
    },
  }
}
