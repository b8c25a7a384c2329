import * as z from 'zod'

/** What Drover does by itself in each upgrade window. */
export const OsUpdatesSpecSchema = z.strictObject({
  install: z
    .enum(['security', 'all', 'none'])
    .optional()
    .describe('which updates apt or dnf installs in each window; default: none'),
  reboot: z
    .enum(['if-needed', 'never'])
    .optional()
    .describe('if-needed: then reboot the hosts that report a pending reboot; default: never'),
})

type WithOsUpdates = { readonly osUpdates?: z.infer<typeof OsUpdatesSpecSchema> | undefined }

/** True if a spec asks for automatic OS updates or reboots. */
export const wantsOsMaintenance = ({ osUpdates }: WithOsUpdates): boolean =>
  (osUpdates?.install ?? 'none') !== 'none' || osUpdates?.reboot === 'if-needed'
