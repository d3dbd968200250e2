# No services produce no resources.
services: []
