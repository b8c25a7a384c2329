import { parseAddress } from './cidr.ts'

/**
 * Completes a bare address or name, with or without a port, to an HTTPS URL. A text with a scheme only loses
 * its trailing slash. The result isn't validated.
 */
export const completeHttpsUrl = (text: string, defaultPort = 8_443): string => {
  const typed = text.replace(/\/$/, '')
  if (text.includes('://')) return typed
  const host = parseAddress(typed)?.family === 6 ? `[${typed}]` : typed
  return `https://${host}${/:\d+$/.test(host) ? '' : `:${String(defaultPort)}`}`
}
