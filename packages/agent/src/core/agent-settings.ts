import { type ProxySettings, K3S_RELEASES_URL, tryParseJson } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from './json.ts'

/**
 * The agent settings that steps use. `releaseBase` is the URL under which k3s releases are served as
 * `<version>/<file>`, and `coordinators` lists the coordinator's URLs. `pin` is the base64 SHA-256 of the
 * coordinator's TLS public key info.
 */
export type AgentSettings = {
  readonly releaseBase: string
  readonly coordinators: readonly string[]
  readonly pin: string | null
  /** This host's HTTP proxies, passed on to containerd in k3s. Downloads read the proxy settings separately. */
  readonly proxies?: ProxySettings
}

/** The official download location for k3s releases. */
export const DEFAULT_RELEASE_URL = K3S_RELEASES_URL

const httpUrl = z.string().regex(/^https?:\/\/[^\s]{1,500}$/)
const FileSchema = z.looseObject({
  releaseBase: httpUrl.optional(),
  urls: z.array(httpUrl).optional(),
  pin: z.string().optional(),
})
const EnrolmentSchema = z.looseObject({ endpoints: z.array(httpUrl) })

/** Parses the settings that steps use from /etc/drover/agent.json. Returns null if the file is invalid. */
export const parseAgentSettings = (text: string): AgentSettings | null => {
  const read = FileSchema.safeParse(tryParseJson(text))
  if (!read.success) return null
  const { releaseBase, urls, pin } = read.data
  return {
    releaseBase: (releaseBase ?? DEFAULT_RELEASE_URL).replace(/\/+$/, ''),
    coordinators: urls ?? [],
    pin: pin?.replace(/^sha256\/\//, '') ?? null,
  }
}

/**
 * Parses the coordinator's most recently announced URLs from the enrolment record. Returns an empty list if
 * there is no valid record.
 */
export const parseCoordinatorEndpoints = (text: string): readonly string[] =>
  parseJsonAs(EnrolmentSchema, text)?.endpoints ?? []

const LastUrlSchema = z.looseObject({ url: httpUrl })

/** Parses the URL at which the agent last reached the coordinator. Returns an empty list if there is none. */
export const parseLastCoordinatorUrl = (text: string): readonly string[] => {
  const read = LastUrlSchema.safeParse(tryParseJson(text))
  return read.success ? [read.data.url] : []
}

const RotatedPinSchema = z.looseObject({ pin: z.string().startsWith('sha256//') })

/**
 * Parses the coordinator's most recently announced TLS pin from the enrolment record. Returns null if the pin
 * has never changed.
 */
export const parseRotatedPin = (text: string): string | null =>
  parseJsonAs(RotatedPinSchema, text)?.pin.replace(/^sha256\/\//, '') ?? null
