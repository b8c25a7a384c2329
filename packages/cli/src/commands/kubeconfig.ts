import { isApiEndpoint } from '@drover/protocol/summary'
import { sanitizeText } from '../sanitize-text.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { kubeconfigExpiresAt } from '../input/kubeconfig-expiry.ts'
import { formatUtcDate } from '../render/resources/certificates.ts'
import { nameArgument } from '../input/arguments.ts'
import { fetchAdminKubeconfig } from '../kubeconfig/fetch-kubeconfig.ts'
import { checkMergeTarget, mergeKubeconfig } from '../kubeconfig/merge-kubeconfig.ts'
import { checkSaveTarget, saveKubeconfig } from '../kubeconfig/save-kubeconfig.ts'

type Options = { readonly server?: string; readonly merge?: boolean; readonly to?: string }

/**
 * Prints when the kubeconfig's certificate expires. k3s renews its own certificate, but not the copy in an
 * exported file.
 */
const printExpiry = (io: Io, name: string, text: string): void => {
  const expiresAt = kubeconfigExpiresAt(text)
  if (expiresAt !== null)
    io.err(
      `valid until ${formatUtcDate(expiresAt)}; before that, get a new one with drover kubeconfig ${name}\n`,
    )
}

/**
 * Warns if the kubeconfig's only address is that of an offline server. A failed lookup is ignored, because
 * the kubeconfig is still valid.
 */
const warnIfServerOffline = async (io: Io, name: string): Promise<void> => {
  const cluster = await io
    .client()
    .call('cluster.read', { params: { name } })
    .catch(() => null)
  const servers = cluster?.members.filter((member) => member.role === 'server') ?? []
  const offline = servers.find(
    (server) => !server.online && cluster !== null && isApiEndpoint(cluster, server),
  )
  const other = servers.find((server) => server.online)
  if (offline === undefined || other === undefined) return
  io.err(
    sanitizeText(
      `this kubeconfig points to ${offline.ip}, but ${offline.host} is unreachable; to go through ${other.host} instead, run drover kubeconfig ${name} --server ${other.host}\n`,
    ),
  )
}

/** Merges or saves the kubeconfig as the options say. Returns null if it is to be printed. */
const store = (text: string, { merge, to }: Options): { path: string; context: string } | null => {
  if (merge === true) return mergeKubeconfig(text, to === undefined ? {} : { path: to })
  return to === undefined ? null : saveKubeconfig(text, to)
}

export const kubeconfig: CliCommand = (program, io) => {
  program
    .command('kubeconfig')
    .description('print the admin kubeconfig of a cluster')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .option('--merge', 'add it to $KUBECONFIG or ~/.kube/config, and switch to its context')
    .option('--to <file>', 'write it to this file, with mode 0600')
    .option(
      '--server <host>',
      'connect through this server, and use its address instead of the API endpoint',
      nameArgument,
    )
    .addHelpText('after', '\nExample: drover kubeconfig home --merge && kubectl get nodes')
    .action(async (name: string, options: Options) => {
      if (options.merge === true) checkMergeTarget(options.to)
      else if (options.to !== undefined) checkSaveTarget(options.to)
      const text = await fetchAdminKubeconfig(io, name, options.server)
      const stored = store(text, options)
      io.out(stored === null ? text : sanitizeText(`wrote context ${stored.context} to ${stored.path}\n`))
      printExpiry(io, name, text)
      if (options.server === undefined) await warnIfServerOffline(io, name)
    })
}
