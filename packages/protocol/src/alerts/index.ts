export { ALERT_FORMATTERS, type AlertPayload, type FormattedAlert, isUrgent } from './alert-formats.ts'
export { coordinatorAlertOf, watchedChannelSchema, watchedChannelSealContext } from './coordinator-watch.ts'
export { type DeliveryFailure, failureOfError } from './refusal.ts'
