import { describe, expect, it } from 'vitest'
import {
  parseAgentSettings,
  parseCoordinatorEndpoints,
  parseLastCoordinatorUrl,
  DEFAULT_RELEASE_URL,
} from './agent-settings.ts'

describe('parseAgentSettings', () => {
  it('parses the coordinator URLs, TLS pin and release URL', () => {
    const text =
      '{"urls":["https://c:8443"],"key":"drvk1_x","pin":"sha256//abc=","releaseBase":"http://mirror/k3s/"}'
    expect(parseAgentSettings(text)).toEqual({
      releaseBase: 'http://mirror/k3s',
      coordinators: ['https://c:8443'],
      pin: 'abc=',
    })
  })

  it('parseAgentSettings defaults to the official k3s release URL when none is set', () => {
    expect(parseAgentSettings('{}')).toEqual({
      releaseBase: DEFAULT_RELEASE_URL,
      coordinators: [],
      pin: null,
    })
  })

  it.each(['', 'null', '{"urls":["ftp://x"]}', '{"releaseBase":"file:///etc"}'])(
    'parseAgentSettings returns null for the invalid settings %j',
    (text) => {
      expect(parseAgentSettings(text)).toBeNull()
    },
  )
})

describe('parseCoordinatorEndpoints', () => {
  it('returns the coordinator URLs stored in the enrolment record', () => {
    expect(parseCoordinatorEndpoints('{"nodeId":"h","endpoints":["https://a:8443"]}')).toEqual([
      'https://a:8443',
    ])
    expect(parseCoordinatorEndpoints('')).toEqual([])
  })
})

it("reads the coordinator's last address, if the file has one", () => {
  const texts = ['{"url":"https://10.0.0.2:8443","fallbacks":[]}', '{"fallbacks":[]}', '']
  expect(texts.map(parseLastCoordinatorUrl)).toEqual([['https://10.0.0.2:8443'], [], []])
})
