import { LOGIN_PAGE, serveHttp } from '@drover/test/kit/http/serve.ts'
import { expect, test } from 'vitest'
import type { AlertPayload } from '../../alerts/alert-formats.ts'
import { proxySettingsFromEnv } from '../../net/proxy.ts'
import { postAlert } from './post-alert.ts'

const ALERT: AlertPayload = {
  type: 'test',
  cause: 'cause',
  at: 0,
  kind: 'well',
  mark: 'well',
  cluster: null,
  sentence: 'A test.',
  lines: [],
  url: 'https://coordinator.test/',
}

const post = async (format: Parameters<typeof postAlert>[0]['format'], status: number, body: string) => {
  const base = await serveHttp((_, response) =>
    response.writeHead(status, { location: 'http://login.invalid/?to=secret-topic' }).end(body),
  )
  const sender = { proxies: proxySettingsFromEnv({}), version: '1' }
  return (await postAlert({ format, to: `${base}/secret-topic`, secret: 'whsec_AAAA' }, ALERT, sender))?.text
}

test.each([
  ['heartbeat', 200, 'OK (not found)', /"OK \(not found\)": the service has no check with this URL\. Copy/],
  ['heartbeat', 200, 'OK (rate limited)\n', /"OK \(rate limited\)": the service dropped the ping/],
  ['heartbeat', 200, LOGIN_PAGE, /web page; a captive portal/],
  ['ntfy', 200, LOGIN_PAGE, /web page; a captive portal/],
  ['webhook', 302, '?to=secret-topic', /^(?!.*secret-topic)it answered 302, a redirect.*captive portal/],
] as const)('a %s that is answered with %i and %j has failed', async (...[format, status, body, cause]) => {
  expect(await post(format, status, body)).toMatch(cause)
})

test.each([
  ['heartbeat', 200, 'OK'],
  ['heartbeat', 200, '{"ok":true}'],
  ['slack', 204, ''],
  ['webhook', 200, '<html>Thanks</html>'],
] as const)('a %s that is answered with %i and %j has arrived', async (format, status, body) => {
  expect(await post(format, status, body)).toBeUndefined()
})
