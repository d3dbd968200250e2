# The listener and its routes exist without any service, so that an application can start.
services: []
