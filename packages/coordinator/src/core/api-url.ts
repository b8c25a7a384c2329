import { API_PORT } from '@drover/protocol'
const urlHost = (host: string): string => (host.includes(':') ? `[${host}]` : host)

/** Returns the URL of the Kubernetes API on a host. k3s serves it on port 6443. */
export const apiUrl = (host: string): string => `https://${urlHost(host)}:${String(API_PORT)}`
